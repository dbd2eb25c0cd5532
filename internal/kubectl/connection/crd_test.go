package connection

import (
	"errors"
	"testing"
)

func TestTheErrorOfAnOldCRDNamesTheFieldsAndNotTheObject(t *testing.T) {
	const fields = `unknown field "spec.proceed", unknown field "spec.manual.override"`
	const described = "the CRD kickrequests.kick.dev is older than this plugin (" + fields + "); upgrade KICK together with its CRDs"
	for message, want := range map[string]string{
		`"" is invalid: patch: Invalid value: "{\"kind\":\"KickRequest\"}": strict decoding error: ` + fields:    described,
		`KickRequest in version "v1alpha1" cannot be handled as a KickRequest: strict decoding error: ` + fields: described,
		"forbidden": "forbidden",
	} {
		if got := DescribeOldCRD(errors.New(message)).Error(); got != want {
			t.Errorf("%s becomes %s", message, got)
		}
	}
}
