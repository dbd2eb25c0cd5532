package requeststatus

import (
	"reflect"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Equal reports whether two statuses mean the same. Most decisions leave a status as it is, and the plain comparison shows that at a tenth
// of the cost.
func Equal(a, b *v1alpha1.KickRequestStatus) bool {
	return reflect.DeepEqual(a, b) || equality.Semantic.DeepEqual(a, b)
}
