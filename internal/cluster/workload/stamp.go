package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// ErrMoved means that the workload changed after it was judged, so nothing was written.
var ErrMoved = errors.New("the workload changed since it was judged")

// ErrDropped says that the API server accepted the stamp and stored the workload without it.
var ErrDropped = errors.New("the API server stored the workload without the annotation " + v1alpha1.RestartedAtAnnotation +
	"; look for a mutating webhook or policy that removes it")

// stampTries bounds how often a stamp is tried against a workload whose spec is being changed elsewhere (scaled, say).
const stampTries = 10

// operation is one step of a JSON patch (RFC 6902).
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

// Stamp writes value to the annotation restartedAt of the Pod template. This is KICK's only write to a template. Preconditions bind the
// patch to the judged object. Stamp tolerates a change such as scaling, and returns ErrMoved if the template changed or the workload was
// paused or recreated. For a cached workload, every field that a decision reads has to be unchanged.
func (c *Client) Stamp(ctx context.Context, judged *Workload, value string) error {
	current := judged
	if judged.cached {
		err := c.patch(ctx, judged, client.RawPatch(types.MergePatchType, stampAtVersion(judged, value)), value)
		if !apierrors.IsConflict(err) {
			return err
		}
		if current, err = c.Read(ctx, judged.Key); err != nil {
			return err
		}
		if !sameForDecision(judged, current) {
			return ErrMoved
		}
	}
	return c.stampLive(ctx, current, value)
}

// stampLive stamps a workload that was read from the API server.
func (c *Client) stampLive(ctx context.Context, judged *Workload, value string) error {
	current := judged
	for range stampTries {
		patch, err := stampPatch(current, value)
		if err != nil {
			return err
		}
		refusal := c.patch(ctx, judged, client.RawPatch(types.JSONPatchType, patch), value)
		if !apierrors.IsInvalid(refusal) {
			return refusal
		}
		tried := current.Generation()
		if current, err = c.Read(ctx, judged.Key); err != nil {
			return err
		}
		if !sameForStamp(judged, current) {
			return ErrMoved
		}
		if current.Generation() == tried {
			return refusal // The preconditions hold, so an admission policy refused the change.
		}
	}
	return ErrMoved
}

// patch writes a stamp and checks that the API server stored it.
func (c *Client) patch(ctx context.Context, judged *Workload, patch client.Patch, value string) error {
	object := judged.kind.object()
	object.SetNamespace(judged.Key.Namespace)
	object.SetName(judged.Key.Name)
	if err := c.Writer.Patch(ctx, object, patch, client.FieldOwner(v1alpha1.FieldManager)); err != nil {
		return fmt.Errorf("stamp workload %s: %w", judged.Key, err)
	}
	if stored, ok := Of(object); ok && stored.Stamp() == value {
		return nil
	}
	return ErrDropped
}

// sameForStamp reports whether the judged parts of the spec are unchanged.
func sameForStamp(judged, current *Workload) bool {
	return current != nil && judged.UID() == current.UID() &&
		judged.Rollout().Paused == current.Rollout().Paused &&
		equality.Semantic.DeepEqual(judged.template(), current.template())
}

// sameForDecision reports whether the live workload equals the cached one in every field that a decision reads.
func sameForDecision(judged, current *Workload) bool {
	return current != nil && judged.UID() == current.UID() && judged.Generation() == current.Generation() &&
		maps.Equal(judged.Labels(), current.Labels()) && progress(judged) == progress(current)
}

// progress is the state of a rollout without its descriptive fields.
func progress(w *Workload) rollout.State {
	state := w.Rollout()
	state.RevisedBy, state.Message = time.Time{}, ""
	return state
}

// stampAtVersion builds a merge patch (RFC 7386) that applies only to the judged version. A JSON patch would need to know
// whether the template has other annotations, which the cache drops.
func stampAtVersion(judged *Workload, value string) []byte {
	return fmt.Appendf(nil, `{"metadata":{"uid":%q,"resourceVersion":%q},"spec":{"template":{"metadata":{"annotations":{%q:%q}}}}}`,
		judged.UID(), judged.Version(), v1alpha1.RestartedAtAnnotation, value)
}

func stampPatch(workload *Workload, value string) ([]byte, error) {
	const annotations = "/spec/template/metadata/annotations"
	path := annotations + "/" + strings.ReplaceAll(v1alpha1.RestartedAtAnnotation, "/", "~1")
	patch := []operation{
		{Op: "test", Path: "/metadata/uid", Value: workload.UID()},
		{Op: "test", Path: "/metadata/generation", Value: workload.Generation()},
	}
	present := workload.template().Annotations
	if len(present) == 0 {
		patch = append(patch, operation{Op: "add", Path: annotations, Value: map[string]string{}})
	}
	if old, stamped := present[v1alpha1.RestartedAtAnnotation]; stamped {
		patch = append(patch, operation{Op: "test", Path: path, Value: old})
	}
	patch = append(patch, operation{Op: "add", Path: path, Value: value})
	encoded, err := json.Marshal(patch)
	if err != nil {
		return nil, fmt.Errorf("encode the stamp of workload %s: %w", workload.Key, err)
	}
	return encoded, nil
}
