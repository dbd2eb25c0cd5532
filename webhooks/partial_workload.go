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

// partialWorkload holds the few fields of a workload that the webhook needs. Decoding only these fields saves time when many updates
// arrive at once.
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

// decodePartialWorkload decodes a workload of the given kind.
func decodePartialWorkload(raw runtime.RawExtension, kind string) (partialWorkload, error) {
	var decoded partialWorkload
	if err := json.Unmarshal(raw.Raw, &decoded); err != nil {
		return decoded, err
	}
	if decoded.Kind != "" && decoded.Kind != kind {
		return decoded, fmt.Errorf("the object has the kind %q, but the API server sent it as a %s", decoded.Kind, kind)
	}
	decoded.Kind = kind
	return decoded, nil
}

// policyWorkload leaves out the owners, which matter only for which sources count.
func (w partialWorkload) policyWorkload() policy.Workload {
	return policy.Workload{
		Kind: v1alpha1.WorkloadKind(w.Kind), Labels: w.Metadata.Labels,
		Annotations: w.Metadata.Annotations, PodAnnotations: w.Spec.Template.Metadata.Annotations,
	}
}

// stampField is a field that contains a stamp.
type stampField = workload.Field

// stamp returns the value of a field, nil if it is absent. For restartAt, all timestamps within one second give the same value.
func (w partialWorkload) stamp(field stampField) *string {
	if !field.InTemplate() {
		if at, ok := parseToSecond(w.Spec.RestartAt); ok {
			return new(at.Format(time.RFC3339))
		}
		return w.Spec.RestartAt
	}
	if value, found := w.Spec.Template.Metadata.Annotations[string(field)]; found {
		return &value
	}
	return nil
}

// parseToSecond parses a timestamp in whole seconds, as the controller of Argo Rollouts does.
func parseToSecond(value *string) (time.Time, bool) {
	at, err := time.Parse(time.RFC3339Nano, ptr.Deref(value, ""))
	return at.UTC().Truncate(time.Second), err == nil
}

// changedStampField returns the field through which an update restarts the workload. The annotation of a restart button counts only
// if restartedAt is unchanged.
func changedStampField(old, updated partialWorkload) stampField {
	changes := func(field stampField) bool { return !ptr.Equal(old.stamp(field), updated.stamp(field)) }
	restartField := workload.RestartField(v1alpha1.WorkloadKind(updated.Kind))
	if !restartField.InTemplate() || changes(restartField) {
		return restartField
	}
	for _, button := range registration.RestartButtons {
		if updated.stamp(button.Annotation) != nil && changes(button.Annotation) {
			return button.Annotation
		}
	}
	return restartField
}

// flaggerID is the annotation of the Pod template that Flagger renews whenever it promotes a target.
const flaggerID stampField = "flagger-id"

// isFlaggerPromotion reports whether an update is a promotion by Flagger, which copies the target's template to the primary, including any
// stamp.
func isFlaggerPromotion(old, updated partialWorkload) bool {
	return updated.stamp(flaggerID) != nil && !ptr.Equal(old.stamp(flaggerID), updated.stamp(flaggerID)) && old.isFlaggerPrimary()
}

// isFlaggerPrimary reports whether a Canary of Flagger controls the workload.
func (w partialWorkload) isFlaggerPrimary() bool {
	return slices.ContainsFunc(w.Metadata.Owners, func(owner metav1.OwnerReference) bool {
		return ptr.Deref(owner.Controller, false) && owner.Kind == "Canary" && strings.HasPrefix(owner.APIVersion, "flagger.app/")
	})
}

// maxClockSkew is how far the clock of a user who restarts an Argo Rollout may be ahead.
const maxClockSkew = time.Minute

// restartAtTiming describes the timestamp that an update writes to restartAt.
type restartAtTiming struct {
	// alreadyDue is true if a restart up to the timestamp was already due, so that the new value evicts no additional Pod.
	alreadyDue bool
	// inFuture is true if the timestamp is in the future.
	inFuture bool
}

func restartAtTimingOf(old, updated partialWorkload, now time.Time) restartAtTiming {
	at, ok := parseToSecond(updated.Spec.RestartAt)
	if !ok {
		return restartAtTiming{}
	}
	covers := func(value *string) bool {
		before, ok := parseToSecond(value)
		return ok && !at.After(before) && !before.After(now.Add(nowTolerance))
	}
	return restartAtTiming{
		alreadyDue: covers(old.Spec.RestartAt) || covers(old.Status.RestartedAt),
		inFuture:   at.After(now.Add(maxClockSkew)),
	}
}
