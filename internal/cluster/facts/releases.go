package facts

import (
	"context"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
)

// releaseOf returns the Helm release that owns a workload, if a policy waits for it. It reads only metadata. The status is that of the
// workload's request, nil for none.
func (g *Gatherer) releaseOf(ctx context.Context, w *workload.Workload, scope policy.Scope, status *v1alpha1.KickRequestStatus,
) (release helm.Release, err error) {
	if !scope.WaitsForHelm() {
		return release, nil
	}
	unseen := false
	for _, id := range helm.Storages(w.Object()) {
		if g.Scopes.Watched != nil && !slices.Contains(g.Scopes.Watched, id.Namespace) {
			continue
		}
		found, err := g.Scopes.Sources.Release(ctx, id)
		if apierrors.IsForbidden(err) {
			unseen = true
		} else if err != nil {
			return helm.Release{}, err
		}
		if release.Name == "" || found.Newest().CreatedAt.After(release.Newest().CreatedAt) {
			release = found
		}
	}
	release.Workload = helm.Object{Namespace: w.Key.Namespace, Kind: string(w.Key.Kind), Name: w.Key.Name}
	release.WorkloadApplied, release.Unseen, release.ByRequest = w.AppliedByHelm(), unseen, g.Releases == nil
	if wait, waits := stored.ReleaseWait(status); waits && release.ByRequest {
		release.Reported = &helm.Hold{Wait: wait, Message: status.Ready().Message}
	}
	return release, nil
}

// AskRelease takes the Helm release of the workload, without its records.
func (g *Gathering) AskRelease(ctx context.Context) (err error) {
	g.Facts.Release, err = g.releaseOf(ctx, g.Workload, g.Facts.Scope, g.Request)
	return err
}

// supplyRecords adds the records that a question needs to a release, and what Helm has written since.
func (g *Gatherer) supplyRecords(ctx context.Context, release *helm.Release, w *workload.Workload, q helm.Question) error {
	if release.Supplied = true; release.ByRequest {
		return nil
	}
	needed := release.Needed(q)
	for i := range needed {
		record := g.Releases.Get(ctx, release.Namespace, needed[i], q.Now)
		if needed[i].Record = record; record.Progress != helm.Unsure {
			continue
		}
		applied, err := g.lastApply(ctx, w, record)
		if err != nil {
			return err
		}
		release.OthersApplied = instant.Latest(release.OthersApplied, applied)
	}
	return nil
}

// lastApply returns Helm's last change of the release's workloads and sources in the namespace of a workload. It reads caches, which
// date only the last write to a source. So a source counts only if nobody else owns any of its content.
func (g *Gatherer) lastApply(ctx context.Context, w *workload.Workload, record *helm.Record) (last time.Time, err error) {
	neighbours, err := g.Scopes.Workloads.InNamespace(ctx, w.Key.Namespace)
	if err != nil {
		return last, err
	}
	release := helm.Owning(w.Object())
	for _, other := range neighbours {
		if other.AppliedByHelm().After(last) && helm.Owning(other.Object()) == release {
			last = other.AppliedByHelm()
		}
	}
	for _, object := range record.Sources {
		if object.Namespace != w.Key.Namespace || slices.Contains(record.HookSources, object) {
			continue
		}
		name := deps.Source{Kind: v1alpha1.SourceKind(object.Kind), Name: object.Name}
		metadata, err := g.Scopes.Sources.Metadata(ctx, source.Key{Namespace: object.Namespace, Source: name})
		if err != nil {
			return last, err
		}
		other := func(writer string) bool { return !helm.IsManager(writer) }
		if metadata != nil && !slices.ContainsFunc(strings.Split(source.Writers(metadata), ", "), other) {
			last = instant.Latest(last, source.LastWrite(metadata))
		}
	}
	return last, nil
}

// releasing reports whether a consumer still waits for Helm. When Helm has applied a release, the requests of its workloads learn that
// one by one.
func (g *Gathering) releasing(ctx context.Context, consumer Consumer, its *v1alpha1.KickRequest) (bool, error) {
	if its == nil || stored.StageOf(&its.Status) != stored.AwaitingHelm {
		return false, nil
	}
	release, err := g.releaseOf(ctx, consumer.Workload, consumer.Scope, &its.Status)
	if err != nil {
		return false, err
	}
	q := helm.Question{Deadline: consumer.Scope.RolloutDeadline(), Now: g.Now()}
	err = g.supplyRecords(ctx, &release, consumer.Workload, q)
	return release.Hold(q) != nil, err
}
