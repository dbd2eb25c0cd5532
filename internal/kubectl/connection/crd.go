package connection

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// StrictWriter returns a client whose writes fail if the CRD lacks a field. The API server would otherwise drop the field, such as an
// override, and report success. Pass the errors to DescribeOldCRD.
func (c *Cluster) StrictWriter() client.Client {
	return client.WithFieldValidation(c.Client, metav1.FieldValidationStrict)
}

// DescribeOldCRD replaces the error for a KickRequest with fields that its CRD lacks, because that error quotes the whole object. It
// returns other errors unchanged.
func DescribeOldCRD(err error) error {
	if err == nil {
		return nil
	}
	const prefix = "strict decoding error: "
	message := err.Error()
	at := strings.LastIndex(message, prefix+`unknown field "`)
	if at < 0 {
		return err
	}
	return fmt.Errorf("the CRD kickrequests.kick.dev is older than this plugin (%s); upgrade KICK together with its CRDs",
		message[at+len(prefix):])
}
