package owner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// discoveryPeriod is how often the reader asks for kinds that a policy needs and the API server does not serve yet.
const discoveryPeriod = 30 * time.Second

// discoveryPause is the shortest time between two discoveries.
const discoveryPause = time.Second

// settleTime bounds how long a caller waits for the discovery and the first list of a kind.
const settleTime = 5 * time.Second

// NeedLeaderElection implements manager.LeaderElectionRunnable: only the leader restarts workloads.
func (r *Reader) NeedLeaderElection() bool { return true }

// Start implements manager.Runnable: it looks for the kinds that policies want until the context ends.
func (r *Reader) Start(ctx context.Context) error {
	ctx = ctrl.LoggerInto(ctx, ctrl.LoggerFrom(ctx).WithName("gitops"))
	for {
		if err := r.discover(ctx); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "discover GitOps kinds; will retry")
		}
		if !wait(ctx, time.After(discoveryPause), nil) || !wait(ctx, time.After(discoveryPeriod), r.nudges) {
			return nil
		}
	}
}

// wait returns false when the context has ended.
func wait(ctx context.Context, timer <-chan time.Time, nudges <-chan struct{}) bool {
	select {
	case <-ctx.Done():
		return false
	case <-timer:
	case <-nudges:
	}
	return true
}

// nudge triggers a discovery now.
func (r *Reader) nudge() {
	select {
	case r.nudges <- struct{}{}:
	default: // One is due already.
	}
}

// discover starts a watch for each wanted kind that is served, and stops the watch of a kind that is gone. It asks the API
// server only about wanted kinds without a working watch.
func (r *Reader) discover(ctx context.Context) error {
	wanted, err := r.Wanted(ctx)
	if err != nil {
		return err
	}
	var faults []error
	turned, answers := false, answers{}
	for _, k := range kindsOf([]v1alpha1.GitOpsProvider{v1alpha1.ProviderAuto}) {
		w := r.watches.get(k.name)
		switch {
		case w == nil && !slices.Contains(wanted, k.provider) && !slices.Contains(wanted, v1alpha1.ProviderAuto):
			r.watches.forget(k.name)
		case w != nil && !w.lost() && (k.of == "" || r.watches.get(k.of) != nil):
			turned = w.recovered() || turned
		default:
			changed, err := r.adapt(ctx, k, answers)
			turned = turned || changed
			faults = append(faults, err)
		}
	}
	if turned {
		r.turned(ctx)
	}
	return errors.Join(faults...)
}

// adapt starts or stops the watch of a kind, depending on whether the kind is served.
func (r *Reader) adapt(ctx context.Context, k *kind, answers answers) (changed bool, err error) {
	exists, err := r.served(k, answers)
	if err != nil {
		return false, err
	}
	present := r.watches.get(k.name)
	switch {
	case exists && present != nil:
		return false, nil
	case exists:
		started, err := r.newWatch(ctx, k)
		if err != nil {
			return false, err
		}
		r.watches.start(k.name, started)
		return true, nil
	case present != nil:
		present.stop()
		ctrl.LoggerFrom(ctx).Info("no longer served", "kind", k.name)
	}
	return r.watches.end(k.name), nil
}

// lost reports whether the API server has answered NotFound for the kind since the last call.
func (w *watch) lost() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	lost := w.suspect
	w.suspect = false
	return lost
}

// answers caches the served resources during one discovery.
type answers map[schema.GroupVersion][]metav1.APIResource

// served asks the API server whether it serves a kind.
func (r *Reader) served(k *kind, answers answers) (bool, error) {
	if k.of != "" && r.watches.get(k.of) == nil {
		return false, nil
	}
	version := k.resource.GroupVersion()
	if version.Group == "" {
		return true, nil
	}
	resources, asked := answers[version]
	if !asked {
		list, err := r.discovery.ServerResourcesForGroupVersion(version.String())
		if err != nil && !apierrors.IsNotFound(err) {
			return false, fmt.Errorf("ask for the kinds of %s: %w", version, err)
		}
		if list != nil {
			resources = list.APIResources
		}
		answers[version] = resources
	}
	return slices.ContainsFunc(resources, func(served metav1.APIResource) bool { return served.Name == k.resource.Resource }), nil
}

// settle waits up to settleTime until each kind of the providers is listed or known to be absent.
func (r *Reader) settle(ctx context.Context, providers []v1alpha1.GitOpsProvider) {
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	for {
		undecided, news := r.watches.undecided(providers)
		if !undecided {
			return
		}
		r.nudge()
		select {
		case <-news:
		case <-ctx.Done():
			return
		}
	}
}

// turned announces that a kind has become readable, or no longer is.
func (r *Reader) turned(ctx context.Context) {
	r.watches.announce()
	r.Turned(ctx)
}

// namespaces lists the watched namespaces. The empty name stands for all.
func (r *Reader) namespaces() []string {
	if len(r.options.Namespaces) == 0 {
		return []string{metav1.NamespaceAll}
	}
	return sets.List(sets.New(r.options.Namespaces...).Insert(r.options.ArgoCDNamespaces...))
}
