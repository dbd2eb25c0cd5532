package webhooks

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/feature"
)

// absenceHolds is how long the webhooks believe that the API server serves no Rollouts.
const absenceHolds = 30 * time.Second

// sparingReader spares a cluster without Argo Rollouts a discovery for each list of them. Only the leader watches that kind.
type sparingReader struct {
	client.Reader
	clock  clock.PassiveClock
	missed atomic.Pointer[time.Time]
}

// List implements client.Reader.
func (r *sparingReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	_, rollouts := list.(*workload.RolloutList)
	if missed := r.missed.Load(); rollouts && missed != nil && r.clock.Since(*missed) < absenceHolds {
		return nil
	}
	err := r.Reader.List(ctx, list, options...)
	if rollouts && meta.IsNoMatchError(err) {
		r.missed.Store(new(r.clock.Now()))
	}
	return err
}

// adviceTime bounds the list of Rollouts for the warnings of a policy. The API server refuses a policy whose webhook is late.
const adviceTime = 2 * time.Second

// heldRollouts answers In from one earlier list. A cluster policy would otherwise cost a request for each namespace.
type heldRollouts struct {
	workload.Rollouts
	held []*workload.Rollout
	err  error
}

// In implements workload.Rollouts.
func (h heldRollouts) In(_ context.Context, namespace string) ([]*workload.Rollout, error) {
	elsewhere := func(r *workload.Rollout) bool { return namespace != "" && r.Namespace != namespace }
	return slices.DeleteFunc(slices.Clone(h.held), elsewhere), h.err
}

// withoutRollouts returns a client that lists only the built-in kinds.
func withoutRollouts(workloads *workload.Client) *workload.Client {
	bare := *workloads
	bare.Rollouts = heldRollouts{}
	return &bare
}

// withRolloutsOf returns a client that lists the Rollouts in reach of a policy, if the policy asks for them.
func withRolloutsOf(ctx context.Context, workloads *workload.Client, judged v1alpha1.Policy) *workload.Client {
	if workloads.Rollouts != nil {
		return workloads
	}
	once := withoutRollouts(workloads)
	if feature.ArgoRollouts.Asked(&judged.Terms().Discovery) {
		ctx, cancel := context.WithTimeout(ctx, adviceTime)
		defer cancel()
		held, err := (&workload.ListedRollouts{Live: workloads.Live}).In(ctx, judged.GetNamespace())
		once.Rollouts = heldRollouts{held: held, err: err}
	}
	return once
}
