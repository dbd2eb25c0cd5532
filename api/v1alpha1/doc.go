// Package v1alpha1 holds the kick.dev/v1alpha1 API. A KickPolicy selects the workloads that KICK restarts. A KickRequest tracks
// the restart of one workload. A KickLedger records the sources that KICK has seen. A KickNotification sends messages about
// restarts.
//
// The package depends only on apimachinery, so that clients can import it without a controller library.
//
// +kubebuilder:object:generate=true
// +groupName=kick.dev
package v1alpha1
