package gitopsreader

import (
	"context"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// changed calls OnChange with the workloads that an object lists or listed. For a project or the settings, these are the workloads of all
// affected Applications.
func (r *Reader) changed(ctx context.Context, before, after any) {
	var ids []gitops.ID
	for _, object := range []any{before, after} {
		ids = append(ids, inventoryOf(object)...)
		switch o := object.(type) {
		case *gitops.Project:
			ids = append(ids, r.watches.workloadsOfProject(o.Namespace, o)...)
		case *gitops.ControlPlane:
			ids = append(ids, r.watches.workloadsOfProject(o.Namespace, nil)...)
		case *gitops.FluxObject:
			if !o.HasInventory && o.Kind == gitops.HelmRelease {
				r.OnChangeWithoutInventory(ctx)
			}
		}
	}
	var keys []workload.Key
	seen := map[gitops.ID]bool{}
	for _, id := range ids {
		if !seen[id] {
			seen[id] = true
			keys = append(keys, workload.Key(id))
		}
	}
	if len(keys) > 0 {
		r.OnChange(ctx, keys, before == nil)
	}
}
