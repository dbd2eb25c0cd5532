package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// GroupVersion is the group and version of every kind in this package.
var GroupVersion = schema.GroupVersion{Group: "kick.dev", Version: "v1alpha1"}

var (
	schemeBuilder = runtime.NewSchemeBuilder(addKnownTypes)

	// AddToScheme registers the kinds of this package with a scheme.
	AddToScheme = schemeBuilder.AddToScheme
)

func addKnownTypes(scheme *runtime.Scheme) error {
	scheme.AddKnownTypes(GroupVersion,
		&KickPolicy{}, &KickPolicyList{},
		&ClusterKickPolicy{}, &ClusterKickPolicyList{},
		&KickRequest{}, &KickRequestList{},
		&KickLedger{}, &KickLedgerList{},
		&KickNotification{}, &KickNotificationList{},
	)
	metav1.AddToGroupVersion(scheme, GroupVersion)
	return nil
}
