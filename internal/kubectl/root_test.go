package kubectl

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func TestAMissingPermissionNamesKICKsRolesOnlyForKICKsKinds(t *testing.T) {
	for resource, want := range map[schema.GroupResource]string{
		{Group: "kick.dev", Resource: "kickrequests"}: "kick-view",
		{Resource: "pods"}: "lists the permissions",
	} {
		cause := fmt.Sprintf(`User "ed" cannot list resource %q in API group %q`, resource.Resource, resource.Group)
		if message := errorWithHint(apierrors.NewForbidden(resource, "", errors.New(cause))); !strings.Contains(message, want) {
			t.Errorf("%s: want %q in %q", resource, want, message)
		}
	}
}
