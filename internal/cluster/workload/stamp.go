package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/restartannotation"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// ErrWorkloadChanged means that the workload changed after KICK checked it, so nothing was written.
var ErrWorkloadChanged = errors.New("the workload changed after KICK checked it")

// ErrStampDropped says that the API server accepted the stamp and stored the workload without it.
var ErrStampDropped = errors.New(textutil.JoinParts(
	"the API server stored the workload without the annotation "+v1alpha1.RestartedAtAnnotation+", or a Rollout without spec.restartAt",
	"look for a mutating webhook or policy that removes it"))

// maxStampAttempts limits the attempts to stamp a workload that another writer keeps changing, for example by scaling it.
const maxStampAttempts = 10

// Stamp writes value to the restart field of the workload's kind. Preconditions bind the patch to one version of the workload. If there
// is a newer version, Stamp goes on with it, or returns ErrWorkloadChanged if the decision does not hold for it.
func (c *Client) Stamp(ctx context.Context, checked *Workload, value string) error {
	current := checked
	for range maxStampAttempts {
		record, err := c.overwrittenRecord(current, value)
		if err != nil {
			return err
		}
		err = c.patch(ctx, current, value, record)
		if !apierrors.IsConflict(err) {
			return err
		}
		if current, err = c.GetLive(ctx, checked.Key); err != nil {
			return err
		}
		if !sameForDecision(checked, current) {
			return ErrWorkloadChanged
		}
	}
	return ErrWorkloadChanged
}

// CancelRestart removes the stamp from exactly this version of a workload that restarts by eviction. That stops the evictions, and starts
// no rollout.
func (c *Client) CancelRestart(ctx context.Context, checked *Workload) error {
	return c.patch(ctx, checked, "", "")
}

// patch writes a stamp, or removes it if the value is empty, and checks that the API server stored it.
func (c *Client) patch(ctx context.Context, checked *Workload, value, record string) error {
	patch, err := stampPatch(checked, value, record)
	if err != nil {
		return fmt.Errorf("encode the restart patch for workload %s: %w", checked.Key, err)
	}
	object := checked.EmptyObject()
	err = c.Writer.Patch(ctx, object, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(v1alpha1.FieldManager))
	if err != nil {
		return fmt.Errorf("patch workload %s: %w", checked.Key, err)
	}
	stored, ok := Of(object)
	if !ok || stored.Stamp() != value {
		return ErrStampDropped
	}
	if err := client.IgnoreNotFound(c.releaseOwnership(ctx, stored)); err != nil { // The restart has started despite the error.
		logr.FromContextOrDiscard(ctx).Error(err, "KICK still owns the restartedAt annotation, so a server-side apply of another value "+
			"needs --force-conflicts")
	}
	return nil
}

// sameForDecision reports whether a decision about one version of a workload holds for the current version.
func sameForDecision(checked, current *Workload) bool {
	if current == nil || checked.UID() != current.UID() {
		return false
	}
	// A decision about a live read tolerates scaling. A cached workload may be far behind, and a restart by eviction starts no Pod before
	// it evicts one, so these need a stricter comparison.
	if !checked.cached && checked.kind.restartField.InTemplate() {
		return checked.state.Paused == current.state.Paused && checked.template.digest == current.template.digest
	}
	before := checked.state
	now := current.state
	// The message only describes the progress.
	before.Message = ""
	now.Message = ""
	return checked.Generation() == current.Generation() && maps.Equal(checked.Labels(), current.Labels()) && before == now
}

// stampPatch builds a merge patch (RFC 7386) that applies only to this version of the workload.
func stampPatch(w *Workload, value, record string) ([]byte, error) {
	metadata := map[string]any{"uid": w.UID(), "resourceVersion": w.ResourceVersion()}
	if record != "" {
		metadata["annotations"] = map[string]string{restartannotation.OverwrittenKey: record}
	}
	var written any // null removes the field.
	if value != "" {
		written = value
	}
	patch := map[string]any{"metadata": metadata}
	if err := unstructured.SetNestedField(patch, written, w.kind.restartField.Path()...); err != nil {
		return nil, err
	}
	return json.Marshal(patch)
}
