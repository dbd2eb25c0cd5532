// Package gitops evaluates facts from Argo CD and Flux: which object owns a workload, whether its sync windows are open, and whether it
// is in sync. A label or an annotation is only a claim. An owner has to target this cluster and list the workload in its own inventory.
package gitops

import (
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// Workload is the metadata of a workload.
type Workload struct {
	Kind      v1alpha1.WorkloadKind
	Namespace string
	Name      string
	// Labels and Annotations of its own metadata.
	Labels      map[string]string
	Annotations map[string]string
	// TemplateFrom is the Deployment behind the workloadRef of an Argo Rollout, zero for none.
	TemplateFrom ID
}

// ID names a workload in the inventory of an owner.
type ID struct {
	Namespace string
	Kind      v1alpha1.WorkloadKind
	Name      string
}

// ID of the workload.
func (w Workload) ID() ID { return ID{Kind: w.Kind, Namespace: w.Namespace, Name: w.Name} }

// Facts are what the GitOps tools of the cluster say about one workload. The zero value blocks every restart that depends on a tool.
type Facts struct {
	Workload Workload
	ArgoCD   ArgoCD
	Flux     Flux
	// FromRequestStatus is true for a user of the plugin who cannot read a tool's objects. Only the request then shows a wait for them.
	FromRequestStatus bool
}

// Presence says whether the objects of a tool can be read.
type Presence int

// The values of Presence. The zero value is Unavailable, so that facts that were never gathered permit no restart.
const (
	// Unavailable: the tool may be installed, but its objects cannot be read.
	Unavailable Presence = iota
	// Absent: the API server does not serve the kinds of the tool, which therefore owns nothing.
	Absent
	// Available: the objects can be read.
	Available
)

// Availability is the presence of a tool.
type Availability struct {
	Presence Presence
	// Message says why the objects are Unavailable.
	Message string
	// WatchedNamespaces are the namespaces whose objects are read, none for all.
	WatchedNamespaces []string
}

// describeNotFound says where KICK has searched for a missing object.
func (a Availability) describeNotFound() string {
	if len(a.WatchedNamespaces) == 0 {
		return "not in this cluster"
	}
	return "not in any namespace that KICK reads: " + strings.Join(a.WatchedNamespaces, ", ")
}

// Block says why a restart has to wait for a tool.
type Block struct {
	requeststatus.Wait
	Message string
	// OpensAt is when sync windows open, zero if not known.
	OpensAt time.Time
	// RecheckAt is when to check again if no event comes first, zero for never.
	RecheckAt time.Time
}

func newBlock(wait requeststatus.Wait, message string) *Block {
	return &Block{Wait: wait, Message: message}
}
