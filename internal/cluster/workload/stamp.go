package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/displaced"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// ErrMoved means that the workload changed after it was judged, so nothing was written.
var ErrMoved = errors.New("the workload changed since it was judged")

// ErrDropped says that the API server accepted the stamp and stored the workload without it.
var ErrDropped = errors.New("the API server stored the workload without the annotation " + v1alpha1.RestartedAtAnnotation +
	", or a Rollout without spec.restartAt; look for a mutating webhook or policy that removes it")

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
	if judged.Key.Kind == v1alpha1.ArgoRollout {
		return c.stampRollout(ctx, judged, value)
	}
	current := judged
	if judged.cached {
		record, err := c.displacedBy(judged, value)
		if err != nil {
			return err
		}
		err = c.patch(ctx, judged, client.RawPatch(types.MergePatchType, stampAtVersion(judged, value, record)), value)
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
		record, err := c.displacedBy(current, value)
		if err != nil {
			return err
		}
		patch, err := stampPatch(current, value, record)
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
	object := judged.blank()
	if err := c.Writer.Patch(ctx, object, patch, client.FieldOwner(v1alpha1.FieldManager)); err != nil {
		return fmt.Errorf("stamp workload %s: %w", judged.Key, err)
	}
	stored, ok := Of(object)
	if !ok || stored.Stamp() != value {
		return ErrDropped
	}
	if err := c.disown(ctx, stored); err != nil { // The restart has begun all the same.
		logr.FromContextOrDiscard(ctx).Error(err, "KICK still owns the stamp, so a server-side apply of another value needs force")
	}
	return nil
}

// blank returns an object with only the name of the workload, to receive the answer to a patch.
func (w *Workload) blank() client.Object {
	object := w.kind.object()
	object.SetNamespace(w.Key.Namespace)
	object.SetName(w.Key.Name)
	return object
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
func stampAtVersion(judged *Workload, value, record string) []byte {
	if record != "" {
		record = fmt.Sprintf(`,"annotations":{%q:%q}`, displaced.Annotation, record)
	}
	return fmt.Appendf(nil, `{"metadata":{"uid":%q,"resourceVersion":%q%s},"spec":{"template":{"metadata":{"annotations":{%q:%q}}}}}`,
		judged.UID(), judged.Version(), record, v1alpha1.RestartedAtAnnotation, value)
}

// recordSteps write the record of displaced values. The test keeps annotations that somebody has added since the read.
func recordSteps(workload *Workload, record string) []operation {
	const annotations = "/metadata/annotations"
	switch {
	case record == "":
		return nil
	case len(workload.object.GetAnnotations()) == 0:
		only := map[string]string{displaced.Annotation: record}
		return []operation{{Op: "test", Path: annotations}, {Op: "add", Path: annotations, Value: only}}
	default:
		return []operation{{Op: "add", Path: annotations + "/" + strings.ReplaceAll(displaced.Annotation, "/", "~1"), Value: record}}
	}
}

func stampPatch(workload *Workload, value, record string) ([]byte, error) {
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
	encoded, err := json.Marshal(append(patch, recordSteps(workload, record)...))
	if err != nil {
		return nil, fmt.Errorf("encode the stamp of workload %s: %w", workload.Key, err)
	}
	return encoded, nil
}
