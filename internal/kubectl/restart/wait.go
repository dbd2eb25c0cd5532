package restart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/apimachinery/pkg/watch"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/kubectl/requestview"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// waitForRestarts watches the requests until all restarts have ended. It watches each namespace separately, because the user may lack the
// permission to watch all namespaces.
func waitForRestarts(ctx context.Context, s *session.Session, restarts []requestedRestart, timeout time.Duration) error {
	ctx, cancel := watchtools.ContextWithOptionalTimeout(ctx, max(timeout, 0))
	defer cancel()
	var namespaces []string
	byNamespace := map[string][]requestedRestart{}
	for _, restart := range restarts {
		namespace := restart.request.Namespace
		if byNamespace[namespace] == nil {
			namespaces = append(namespaces, namespace)
		}
		byNamespace[namespace] = append(byNamespace[namespace], restart)
	}
	shared := &session.Session{Cluster: s.Cluster, Console: s.Synchronized()}
	failures := make([]error, len(namespaces))
	var watches sync.WaitGroup
	for i, namespace := range namespaces {
		watches.Go(func() {
			failures[i] = waitForRestartsInNamespace(ctx, shared.InNamespace(namespace), byNamespace[namespace], len(restarts) > 1)
		})
	}
	watches.Wait()
	return errors.Join(failures...)
}

func waitForRestartsInNamespace(ctx context.Context, s *session.Session, restarts []requestedRestart, multiple bool) (failures error) {
	pending := slices.Clone(restarts)
	lastStep := map[string]string{}
	lastState := map[string]string{}
	changes := &session.RequestWatcher{Session: s}
	changes.Handle = func(kind watch.EventType, r *v1alpha1.KickRequest) (bool, error) {
		pending = slices.DeleteFunc(pending, func(restart requestedRestart) bool {
			if r.Name != restart.request.Name || r.CreationTimestamp.Before(&restart.request.CreationTimestamp) {
				return false
			}
			answered := observedGeneration(r, restart.request.Generation)
			if answered {
				lastState[r.Name] = requestview.StatusLine(r)
			}
			if line := requestview.StepLine(r); answered && line != lastStep[r.Name] {
				lastStep[r.Name] = line
				if multiple {
					line = restart.name + ": " + line
				}
				s.PrintLine("%s", line)
			}
			done, failure := restart.resultAfterEvent(kind, r)
			if failure != nil {
				failures = errors.Join(failures, fmt.Errorf("%s: %w", restart.name, failure))
			}
			return done
		})
		return len(pending) == 0, nil
	}
	known := &v1alpha1.KickRequestList{ResourceVersion: restarts[0].request.ResourceVersion}
	for _, restart := range restarts {
		known.Items = append(known.Items, *restart.request)
		if order, _ := resourceversion.CompareResourceVersion(restart.request.ResourceVersion, known.ResourceVersion); order < 0 {
			known.ResourceVersion = restart.request.ResourceVersion
		}
		if restart.existed { // The request may never change again.
			_, _ = changes.Handle(watch.Modified, restart.request)
		}
	}
	if len(pending) > 0 {
		if err := changes.Run(ctx, known); err != nil {
			return errors.Join(failures, err)
		}
	}
	for _, restart := range pending {
		failures = errors.Join(failures, fmt.Errorf("%s waiting for %s; the restart is still requested; last state: %s",
			session.StopReason(ctx), restart.name, cmp.Or(lastState[restart.request.Name], "no answer from KICK")))
	}
	return failures
}

// resultAfterEvent reports whether an event of its request ends the restart, and why it failed if it did.
func (restart requestedRestart) resultAfterEvent(kind watch.EventType, r *v1alpha1.KickRequest) (done bool, failure error) {
	switch {
	case kind == watch.Deleted || r.UID != restart.request.UID:
		return true, fmt.Errorf("the KickRequest %s was deleted, so the result is unknown", r.Name)
	case r.Generation > restart.request.Generation && r.Spec.Manual == nil && restart.request.Spec.Manual != nil:
		return true, errors.New("the restart was withdrawn")
	default:
		return manualRestartResult(r, restart.request.Generation, restart.request.Spec.Manual)
	}
}

// observedGeneration reports whether the status reflects the given generation or a later one.
func observedGeneration(r *v1alpha1.KickRequest, generation int64) bool {
	return r.Status.ObservedGeneration >= generation
}

// manualRestartResult reports whether the manual restart has ended, and why it failed if it did.
func manualRestartResult(r *v1alpha1.KickRequest, generation int64, manual *v1alpha1.ManualRestart) (done bool, failure error) {
	ended := r.Status.Phase.Terminal() || unmanagedOrTemplateOnly(r)
	if !observedGeneration(r, generation) || !ended || !manualRestartCovered(r, manual) {
		return false, nil
	}
	if r.Status.Phase == v1alpha1.PhaseFailed {
		return true, fmt.Errorf("the restart failed: %s", requestview.StatusLine(r))
	}
	if unmanagedOrTemplateOnly(r) {
		return true, fmt.Errorf("nothing was restarted: %s", requestview.StatusLine(r))
	}
	return true, nil
}

// manualRestartCovered reports whether the recorded restart covers this manual restart or a later one. It is true for an unmanaged
// workload, which gets no restart to wait for. manual is nil for a restart that KICK had started by itself.
func manualRestartCovered(r *v1alpha1.KickRequest, manual *v1alpha1.ManualRestart) bool {
	return manual == nil || unmanagedOrTemplateOnly(r) || requeststatus.CoveringManualRestart(&r.Status, manual) != nil
}

// unmanagedOrTemplateOnly reports whether a request says that KICK does not restart its workload.
func unmanagedOrTemplateOnly(r *v1alpha1.KickRequest) bool {
	return r.Status.Ready().Reason == v1alpha1.ReasonNotManaged || requeststatus.TemplateOnly(&r.Status)
}
