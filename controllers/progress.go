package controllers

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationv1 "k8s.io/client-go/applyconfigurations/coordination/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// progressPeriod is the time between two reports of progress.
const progressPeriod = 10 * time.Second

// progress counts the background checks of sources and workloads since this replica became the leader.
func (c *Controllers) progress() (done, waiting int) {
	sourcesDone, sourcesWaiting := c.Changes.Enqueuer.BackgroundProgress()
	done, waiting = c.Restarts.Enqueuer.BackgroundProgress()
	return done + sourcesDone, waiting + sourcesWaiting
}

// reportProgress writes the progress of the background checks to the log and to the Lease that kubectl kick doctor reads. It writes at each
// tick while checks are waiting, and once when they are done. It counts from the last tick at which no check was waiting, so that the
// checks for a new policy do not start at 99%.
func (c *Controllers) reportProgress(ctx context.Context, ticks <-chan time.Time) error {
	log := ctrl.LoggerFrom(ctx)
	resolver := c.restarts.Gatherer.Resolver
	busy := false
	doneBefore := 0
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
		}
		all, waiting := c.progress()
		done := all - doneBefore
		if waiting == 0 {
			doneBefore = all
		}
		if !busy && waiting == 0 {
			continue
		}
		busy = waiting > 0
		log.Info("checking sources and workloads in the background", "done", done, "total", done+waiting)
		lease := coordinationv1.Lease(v1alpha1.ProgressLease, resolver.OwnNamespace).
			WithAnnotations(map[string]string{v1alpha1.ProgressAnnotation: fmt.Sprintf("%d of %d", done, done+waiting)}).
			WithSpec(coordinationv1.LeaseSpec().WithRenewTime(metav1.NewMicroTime(c.restarts.Clock.Now())))
		if err := c.restarts.Client.Apply(ctx, lease, client.FieldOwner(v1alpha1.FieldManager), client.ForceOwnership); err != nil {
			log.Error(err, "cannot store the progress for kubectl kick doctor")
		}
	}
}
