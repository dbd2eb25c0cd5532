package workload

import (
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// kind holds what differs between the kinds.
type kind struct {
	// short is the abbreviation that kubectl accepts.
	short  string
	object func() client.Object
	// list is nil for a kind that is not built in.
	list func() client.ObjectList
	// restartField is where the restart time is written, and restartCommand writes it without KICK.
	restartField   Field
	restartCommand string
	// usesReplicaSets is true if Pods belong to ReplicaSets, which are then also the revisions.
	usesReplicaSets bool
	// newestRevisionIsCurrent is true if the workload does not name its current revision, so that the newest one counts.
	newestRevisionIsCurrent bool
}

const rolloutRestart = "kubectl rollout restart" //nolint:gocritic // The linter checks the callers of RestartCommand.

// kinds has a row for each value of v1alpha1.WorkloadKind.
var kinds = map[v1alpha1.WorkloadKind]*kind{
	v1alpha1.Deployment: {
		short:        "deploy",
		object:       func() client.Object { return &appsv1.Deployment{} },
		list:         func() client.ObjectList { return &appsv1.DeploymentList{} },
		restartField: RestartedAt, restartCommand: rolloutRestart, usesReplicaSets: true,
	},
	v1alpha1.StatefulSet: {
		short:        "sts",
		object:       func() client.Object { return &appsv1.StatefulSet{} },
		list:         func() client.ObjectList { return &appsv1.StatefulSetList{} },
		restartField: RestartedAt, restartCommand: rolloutRestart,
	},
	v1alpha1.DaemonSet: {
		short:        "ds",
		object:       func() client.Object { return &appsv1.DaemonSet{} },
		list:         func() client.ObjectList { return &appsv1.DaemonSetList{} },
		restartField: RestartedAt, restartCommand: rolloutRestart, newestRevisionIsCurrent: true,
	},
	v1alpha1.ArgoRollout: {
		short:        "ro",
		object:       func() client.Object { return &Rollout{} },
		restartField: RestartAt, restartCommand: "kubectl argo rollouts restart", usesReplicaSets: true,
	},
}

// Of reads a workload from its object, or from what Slim has made of it. It reports false for an object of another kind.
func Of(object client.Object) (*Workload, bool) {
	var w *Workload
	switch o := object.(type) {
	case *cacheEntry:
		return &o.workload, true
	case *appsv1.Deployment:
		w = newWorkload(v1alpha1.Deployment, o, o.Spec.Selector, readTemplate(&o.Spec.Template))
		w.state = rollout.OfDeployment(o)
		w.observedGeneration = o.Status.ObservedGeneration
		w.hasUpdatedPods = o.Status.UpdatedReplicas > 0
	case *appsv1.StatefulSet:
		w = newWorkload(v1alpha1.StatefulSet, o, o.Spec.Selector, readTemplate(&o.Spec.Template))
		w.state = rollout.OfStatefulSet(o)
		w.observedGeneration = o.Status.ObservedGeneration
		w.updateRevision = o.Status.UpdateRevision
	case *appsv1.DaemonSet:
		w = newWorkload(v1alpha1.DaemonSet, o, o.Spec.Selector, readTemplate(&o.Spec.Template))
		w.state = rollout.OfDaemonSet(o)
		w.observedGeneration = o.Status.ObservedGeneration
	case *Rollout:
		w = newWorkload(v1alpha1.ArgoRollout, o, o.Selector(), o.podTemplate())
		w.state = o.State()
		w.observedGeneration = o.ObservedGeneration()
		w.stamp = o.Stamp()
		w.workloadRef = o.ReferencedDeployment()
	default:
		return nil, false
	}
	w.stampOwnedByOther = stampOwnedByOther(object, w.stamp)
	w.stampedAt = stampedAt(object).Unix()
	w.statusAt = statusAt(object).Unix()
	w.appliedByHelm = helm.LastApply(object).Unix()
	return w, true
}

func newWorkload(name v1alpha1.WorkloadKind, object client.Object, selector *metav1.LabelSelector, template PodTemplate) *Workload {
	return &Workload{
		Key:  Key{Namespace: object.GetNamespace(), Kind: name, Name: object.GetName()},
		kind: kinds[name], object: object, selector: selector, template: template, stamp: template.annotations[string(RestartedAt)],
	}
}

// RestartField says where the restart time of a kind is written. It is empty for an unknown kind.
func RestartField(name v1alpha1.WorkloadKind) Field {
	if !Known(name) {
		return ""
	}
	return kinds[name].restartField
}

// RestartCommand is the command that restarts a workload of a kind without KICK. It is empty for an unknown kind.
func RestartCommand(name v1alpha1.WorkloadKind) string {
	if !Known(name) {
		return ""
	}
	return kinds[name].restartCommand
}

// Kinds lists the kinds of workloads in alphabetical order.
func Kinds() []v1alpha1.WorkloadKind { return slices.Sorted(maps.Keys(kinds)) }

// ParseKind finds a kind by a name that kubectl accepts: singular, plural or short, in any letter case.
func ParseKind(word string) (v1alpha1.WorkloadKind, bool) {
	for name, kind := range kinds {
		singular := strings.ToLower(string(name))
		if slices.Contains([]string{singular, singular + "s", kind.short}, strings.ToLower(word)) {
			return name, true
		}
	}
	return "", false
}

// builtIn lists the kinds that every cluster serves.
var builtIn = []v1alpha1.WorkloadKind{v1alpha1.DaemonSet, v1alpha1.Deployment, v1alpha1.StatefulSet}

// BuiltIn reports whether every cluster serves a kind. A policy selects any other kind only if discovery.kinds names it.
func BuiltIn(name v1alpha1.WorkloadKind) bool { return slices.Contains(builtIn, name) }

// Objects returns an empty object of each built-in kind, for watches and caches.
func Objects() []client.Object {
	var objects []client.Object
	for _, name := range builtIn {
		objects = append(objects, kinds[name].object())
	}
	return objects
}

// Lists returns an empty list of each built-in kind.
func Lists() []client.ObjectList {
	var lists []client.ObjectList
	for _, name := range builtIn {
		lists = append(lists, kinds[name].list())
	}
	return lists
}

// Known reports whether KICK restarts workloads of a kind.
func Known(name v1alpha1.WorkloadKind) bool { return kinds[name] != nil }

// NewObject returns an empty object of a kind, false if the kind is no workload.
func NewObject(name v1alpha1.WorkloadKind) (client.Object, bool) {
	kind, known := kinds[name]
	if !known {
		return nil, false
	}
	return kind.object(), true
}
