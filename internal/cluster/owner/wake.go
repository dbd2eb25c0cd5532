package owner

import (
	"context"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// changed calls Changed with the workloads that an object lists or listed. For a project or the settings, these are the
// workloads of all affected Applications.
func (r *Reader) changed(ctx context.Context, before, after any) {
	var ids []gitops.ID
	for _, object := range []any{before, after} {
		e, exists := object.(*entry)
		if !exists {
			continue
		}
		switch o := e.facts.(type) {
		case *gitops.Project:
			ids = append(ids, r.watches.usersOf(e.Namespace, o)...)
		case *gitops.Plane:
			ids = append(ids, r.watches.usersOf(e.Namespace, nil)...)
		case *gitops.FluxObject:
			if !o.HasInventory && o.Kind == gitops.HelmRelease {
				r.ChangedUnlisted(ctx)
			}
			ids = append(ids, o.Inventory...)
		default:
			ids = append(ids, listedBy(e)...)
		}
	}
	var keys []workload.Key
	distinct := map[gitops.ID]bool{}
	for _, id := range ids {
		if !distinct[id] {
			distinct[id] = true
			keys = append(keys, workload.Key{Namespace: id.Namespace, Kind: id.Kind, Name: id.Name})
		}
	}
	if len(keys) > 0 {
		r.Changed(ctx, keys)
	}
}
