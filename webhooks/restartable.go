package webhooks

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/webhooks/registration"
)

// restartable holds the few fields of a workload that the guard needs. Decoding only these saves time when many updates arrive at once.
type restartable struct {
	Kind     string `json:"kind"`
	Metadata struct {
		Labels      labels.Set              `json:"labels"`
		Annotations map[string]string       `json:"annotations"`
		Owners      []metav1.OwnerReference `json:"ownerReferences"`
	} `json:"metadata"`
	Spec struct {
		RestartAt *string `json:"restartAt"`
		Template  struct {
			Metadata struct {
				Annotations map[string]string `json:"annotations"`
			} `json:"metadata"`
		} `json:"template"`
	} `json:"spec"`
	Status struct {
		RestartedAt *string `json:"restartedAt"`
	} `json:"status"`
}

// decodeRestartable decodes a workload of the given kind into a restartable.
func decodeRestartable(raw runtime.RawExtension, kind string) (restartable, error) {
	var seen restartable
	if err := json.Unmarshal(raw.Raw, &seen); err != nil {
		return seen, err
	}
	if seen.Kind != "" && seen.Kind != kind {
		return seen, fmt.Errorf("the object has the kind %q, but the API server sent it as a %s", seen.Kind, kind)
	}
	seen.Kind = kind
	return seen, nil
}

// described lacks the owners, which only say which sources count.
func (r restartable) described() policy.Workload {
	return policy.Workload{
		Kind: v1alpha1.WorkloadKind(r.Kind), Labels: r.Metadata.Labels,
		Annotations: r.Metadata.Annotations, PodAnnotations: r.Spec.Template.Metadata.Annotations,
	}
}

// place is where a stamp stands.
type place = workload.Field

// stamp is the value in a place, nil if it is absent. All texts of one second are the same restartAt.
func (r restartable) stamp(in place) *string {
	if !in.InTemplate() {
		if at, ok := second(r.Spec.RestartAt); ok {
			return new(at.Format(time.RFC3339))
		}
		return r.Spec.RestartAt
	}
	if value, present := r.Spec.Template.Metadata.Annotations[string(in)]; present {
		return &value
	}
	return nil
}

// second reads a date as the controller of Argo Rollouts does: in whole seconds.
func second(value *string) (time.Time, bool) {
	at, err := time.Parse(time.RFC3339Nano, ptr.Deref(value, ""))
	return at.UTC().Truncate(time.Second), err == nil
}

// placeOf names the place by which a write restarts. Rancher's annotation counts if restartedAt stays.
func placeOf(old, updated restartable) place {
	changes := func(in place) bool { return !ptr.Equal(old.stamp(in), updated.stamp(in)) }
	own := workload.RestartField(v1alpha1.WorkloadKind(updated.Kind))
	if own.InTemplate() && !changes(own) && changes(registration.RancherAnnotation) {
		return registration.RancherAnnotation
	}
	return own
}

// flaggerID is the annotation of the Pod template that Flagger renews whenever it promotes a target.
const flaggerID place = "flagger-id"

// promotes reports whether a write is Flagger's promotion, which copies the target's template to the primary with any stamp on it.
func promotes(old, updated restartable) bool {
	return updated.stamp(flaggerID) != nil && !ptr.Equal(old.stamp(flaggerID), updated.stamp(flaggerID)) && old.ofFlagger()
}

// ofFlagger reports whether a Canary of Flagger controls the workload.
func (r restartable) ofFlagger() bool {
	return slices.ContainsFunc(r.Metadata.Owners, func(owner metav1.OwnerReference) bool {
		return ptr.Deref(owner.Controller, false) && owner.Kind == "Canary" && strings.HasPrefix(owner.APIVersion, "flagger.app/")
	})
}

// skew is how far the clock of a person who restarts a Rollout may be ahead.
const skew = time.Minute

// timing is what the date in restartAt says about a write.
type timing struct {
	// earlier is true if a restart up to that date was due already, so that the date dooms no further Pod.
	earlier bool
	// scheduled is true if the date lies in the future.
	scheduled bool
}

func timingOf(old, updated restartable, now time.Time) timing {
	at, ok := second(updated.Spec.RestartAt)
	covers := func(value *string) bool {
		before, ok := second(value)
		return ok && !at.After(before) && !before.After(now.Add(moment))
	}
	return timing{
		earlier:   ok && (covers(old.Spec.RestartAt) || covers(old.Status.RestartedAt)),
		scheduled: ok && at.After(now.Add(skew)),
	}
}
