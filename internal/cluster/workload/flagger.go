package workload

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// Flagger serves from a copy of its target, the primary, and replaces the primary's metadata at each promotion. Users and GitOps tools
// write only the target. So a Client attaches the target to each primary, and the target's declarations and owner then apply to the
// primary.

// primarySuffix ends the names of the copies that Flagger makes of its target and of the sources that it tracks.
const primarySuffix = "-primary"

// flaggerTargetKey names the target of a Flagger primary. It reports false for any other workload.
func (w *Workload) flaggerTargetKey() (Key, bool) {
	name, copied := strings.CutSuffix(w.Key.Name, primarySuffix)
	owner := metav1.GetControllerOfNoCopy(w.object)
	ownedByFlagger := owner != nil && owner.Kind == "Canary" && strings.HasPrefix(owner.APIVersion, "flagger.app/")
	return Key{Namespace: w.Key.Namespace, Kind: w.Key.Kind, Name: name}, copied && ownedByFlagger
}

// FlaggerPrimary returns the Flagger primary of a workload from the cache, nil for none.
func (c *Client) FlaggerPrimary(ctx context.Context, target Key) (*Workload, error) {
	if target.Kind != v1alpha1.Deployment && target.Kind != v1alpha1.DaemonSet {
		return nil, nil
	}
	target.Name += primarySuffix
	primary, err := c.GetCached(ctx, target)
	if primary == nil {
		return nil, err
	}
	if _, isPrimary := primary.flaggerTargetKey(); !isPrimary {
		return nil, nil
	}
	return primary, nil
}

// WithFlaggerTarget attaches the Flagger target to a workload from a watch event, as the client's reads do.
func (c *Client) WithFlaggerTarget(ctx context.Context, w *Workload) (*Workload, error) {
	return attachFlaggerTarget(ctx, c.store(), w)
}

// attachFlaggerTarget returns a copy of a primary with its target. It returns any other workload unchanged, including nil.
func attachFlaggerTarget(ctx context.Context, store Store, w *Workload) (*Workload, error) {
	if w == nil {
		return nil, nil
	}
	key, isPrimary := w.flaggerTargetKey()
	if !isPrimary {
		return w, nil
	}
	target, err := store.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	joined := *w
	joined.flaggerTarget = target
	return &joined, nil
}

// withPrimaries attaches the Flagger targets to the workloads that a store has found for an index key. It adds the primaries that have the
// key only through their targets.
func (c *Client) withPrimaries(ctx context.Context, found []*Workload, indexKey string) (workloads []*Workload, err error) {
	var primaries []*Workload
	for i, w := range found {
		if found[i], err = c.WithFlaggerTarget(ctx, w); err != nil {
			return nil, err
		}
		if indexKey == "" || !w.declaresSources() {
			continue
		}
		primary, err := c.FlaggerPrimary(ctx, w.Key)
		if err != nil {
			return nil, err
		}
		if primary != nil && slices.Contains(primary.IndexKeys(), indexKey) {
			primaries = append(primaries, primary)
		}
	}
	return Union(found, primaries), nil
}

// GitOpsWorkload is the workload that a GitOps tool knows: the target of a Flagger primary, or else the workload itself.
func (w *Workload) GitOpsWorkload() *Workload { return cmp.Or(w.flaggerTarget, w) }

// ReadsCopyOf reports whether a primary reads Flagger's copy instead of a source. Changes of that source reach it by a promotion.
func (w *Workload) ReadsCopyOf(source sourceref.Source) bool {
	consumes := func(name string) bool {
		return slices.ContainsFunc(w.template.references, func(r sourceref.Reference) bool {
			return r.Kind == source.Kind && r.Name == name
		})
	}
	return w.flaggerTarget != nil && consumes(source.Name+primarySuffix) && !consumes(source.Name)
}

// declaresSources reports whether an annotation of the workload can add to the IndexKeys of its primary.
func (w *Workload) declaresSources() bool {
	for name := range w.object.GetAnnotations() {
		ofOtherTool := toolannotation.IsReloaderAnnotation(name) || strings.HasPrefix(name, toolannotation.WavePrefix)
		if name == sourceref.ExtraSources || ofOtherTool {
			return true
		}
	}
	return false
}

// annotations returns the annotations of the workload. A primary also has the annotations of its target, and the declarations of both.
func (w *Workload) annotations() map[string]string {
	own := w.object.GetAnnotations()
	if w.flaggerTarget == nil {
		return own
	}
	all := map[string]string{}
	maps.Copy(all, own)
	maps.Copy(all, w.flaggerTarget.object.GetAnnotations())
	if declared := own[sourceref.ExtraSources]; declared != "" && declared != all[sourceref.ExtraSources] {
		all[sourceref.ExtraSources] += "," + declared
	}
	return all
}
