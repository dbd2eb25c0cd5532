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
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// partialWorkload holds the few fields of a workload that the guard needs. Decoding only these saves time when many updates arrive at once.
type partialWorkload struct {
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

// decodePartialWorkload decodes a workload of the given kind into a restartable.
func decodePartialWorkload(raw runtime.RawExtension, kind string) (partialWorkload, error) {
	var seen partialWorkload
	if err := json.Unmarshal(raw.Raw, &seen); err != nil {
		return seen, err
	}
	if seen.Kind != "" && seen.Kind != kind {
		return seen, fmt.Errorf("the object has the kind %q, but the API server sent it as a %s", seen.Kind, kind)
	}
	seen.Kind = kind
	return seen, nil
}

// policyWorkload lacks the owners, which only say which sources count.
func (r partialWorkload) policyWorkload() policy.Workload {
	return policy.Workload{
		Kind: v1alpha1.WorkloadKind(r.Kind), Labels: r.Metadata.Labels,
		Annotations: r.Metadata.Annotations, PodAnnotations: r.Spec.Template.Metadata.Annotations,
	}
}

// stampField is where a stamp stands.
type stampField = workload.Field

// stamp is the value in a place, nil if it is absent. All texts of one second are the same restartAt.
func (r partialWorkload) stamp(in stampField) *string {
	if !in.InTemplate() {
		if at, ok := parseToSecond(r.Spec.RestartAt); ok {
			return new(at.Format(time.RFC3339))
		}
		return r.Spec.RestartAt
	}
	if value, present := r.Spec.Template.Metadata.Annotations[string(in)]; present {
		return &value
	}
	return nil
}

// parseToSecond reads a date as the controller of Argo Rollouts does: in whole seconds.
func parseToSecond(value *string) (time.Time, bool) {
	at, err := time.Parse(time.RFC3339Nano, ptr.Deref(value, ""))
	return at.UTC().Truncate(time.Second), err == nil
}

// changedStampField names the place by which a write restarts. Rancher's annotation counts if restartedAt stays.
func changedStampField(old, updated partialWorkload) stampField {
	changes := func(in stampField) bool { return !ptr.Equal(old.stamp(in), updated.stamp(in)) }
	own := workload.RestartField(v1alpha1.WorkloadKind(updated.Kind))
	if own.InTemplate() && !changes(own) && changes(registration.RancherAnnotation) {
		return registration.RancherAnnotation
	}
	return own
}

// flaggerID is the annotation of the Pod template that Flagger renews whenever it promotes a target.
const flaggerID stampField = "flagger-id"

// isFlaggerPromotion reports whether a write is Flagger's promotion, which copies the target's template to the primary with any stamp on it.
func isFlaggerPromotion(old, updated partialWorkload) bool {
	return updated.stamp(flaggerID) != nil && !ptr.Equal(old.stamp(flaggerID), updated.stamp(flaggerID)) && old.isFlaggerPrimary()
}

// isFlaggerPrimary reports whether a Canary of Flagger controls the workload.
func (r partialWorkload) isFlaggerPrimary() bool {
	return slices.ContainsFunc(r.Metadata.Owners, func(owner metav1.OwnerReference) bool {
		return ptr.Deref(owner.Controller, false) && owner.Kind == "Canary" && strings.HasPrefix(owner.APIVersion, "flagger.app/")
	})
}

// maxClockSkew is how far the clock of a person who restarts a Rollout may be ahead.
const maxClockSkew = time.Minute

// restartAtTiming is what the date in restartAt says about a write.
type restartAtTiming struct {
	// alreadyDue is true if a restart up to that date was due already, so that the date dooms no further Pod.
	alreadyDue bool
	// inFuture is true if the date lies in the future.
	inFuture bool
}

func restartAtTimingOf(old, updated partialWorkload, now time.Time) restartAtTiming {
	at, ok := parseToSecond(updated.Spec.RestartAt)
	covers := func(value *string) bool {
		before, ok := parseToSecond(value)
		return ok && !at.After(before) && !before.After(now.Add(nowTolerance))
	}
	return restartAtTiming{
		alreadyDue: ok && (covers(old.Spec.RestartAt) || covers(old.Status.RestartedAt)),
		inFuture:   ok && at.After(now.Add(maxClockSkew)),
	}
}
