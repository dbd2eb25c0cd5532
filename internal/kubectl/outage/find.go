package outage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/serving"
)

// This file finds what status and doctor warn of, because no KickRequest shows it.

// Suspect is a workload whose Pods are worth reading.
type Suspect struct {
	*workload.Workload
	managed bool
	// waiting are the changes that wait at the gate in its namespace, nil if its own request shows how its Pods do with them.
	waiting freshness.Changes
}

// Suspects lists the workloads of a namespace, or of all, that may have failing Pods. The requests are those of the same namespaces. After
// an error it still returns the workloads that it has found.
func Suspects(
	ctx context.Context, resolver *facts.Resolver, namespace string, requests []v1alpha1.KickRequest, now time.Time,
) (found []Suspect, _ error) {
	statuses := map[v1alpha1.TargetRef]*v1alpha1.KickRequestStatus{}
	waiting := map[string]freshness.Changes{}
	for i := range requests {
		r := &requests[i]
		statuses[r.Spec.TargetRef] = &r.Status
		if r.Status.Gate != nil {
			waiting[r.Namespace] = waiting[r.Namespace].Add(requeststatus.Changes(r.Status.Causes))
		}
	}
	all, err := resolver.Workloads.InNamespace(ctx, namespace)
	managed := resolver.NewManagedCheck()
	for _, w := range all {
		if !w.MayHaveFailingPods(now) {
			continue
		}
		status := statuses[w.TargetRef()]
		suspect := Suspect{Workload: w, managed: Concerns(managed.Manages(ctx, w), status)}
		if status == nil || !slices.Contains([]v1alpha1.Phase{v1alpha1.PhaseExecuting, v1alpha1.PhaseFailed}, status.Phase) {
			suspect.waiting = waiting[w.Key.Namespace]
		}
		if suspect.managed || suspect.waiting != nil {
			found = append(found, suspect)
		}
	}
	slices.SortFunc(found, func(a, b Suspect) int { return a.Key.Compare(b.Key) })
	return found, errors.Join(err, managed.Err)
}

// Findings are the troubles of some suspects.
type Findings struct {
	Down    []Workload
	Failing []FailingPod
}

// FailingPod is a Pod that shows what the next Pods of a workload will do.
type FailingPod struct {
	Workload
	Detail string
}

// Check reads the Pods of the suspects. It stops at the first error.
func Check(ctx context.Context, reader client.Reader, suspects []Suspect, now time.Time) (found Findings, _ error) {
	for _, suspect := range suspects {
		inspection := (&workload.Client{Live: reader}).Inspect(suspect.Workload)
		if err := inspection.ListPods(ctx); err != nil {
			return found, err
		}
		pods := inspection.Pods.Evidence
		name := Of(suspect.Key)
		if suspect.managed && suspect.Level(pods, now) == serving.Down {
			found.Down = append(found.Down, name)
			continue
		}
		for i := range pods {
			if trouble := cmp.Or(suspect.cannotStart(ctx, reader, &pods[i], now), suspect.failsEarly(&pods[i], now)); trouble != "" {
				detail := fmt.Sprintf("Pod %s of %s in namespace %s %s", pods[i].Name, name.Name, name.Namespace, trouble)
				found.Failing = append(found.Failing, FailingPod{name, detail})
				break
			}
		}
	}
	return found, nil
}

// failsEarly is for a Pod that has got a change before KICK's restart, for example from an autoscaler.
func (s Suspect) failsEarly(pod *freshness.Pod, now time.Time) string {
	if !pod.Fails(now) || !pod.NodeLostAt.IsZero() {
		return ""
	}
	if changed, has := pod.FirstOf(s.waiting); has {
		return "fails with the change of " + changed.DisplayName() + " that KICK is waiting to roll out"
	}
	return ""
}

// sourceDelay is how long a source may come after its Pod, as in one kubectl apply.
const sourceDelay = 10 * time.Second

// cannotStart names a missing source if the user may read that. The status of a Pod does not show a missing volume.
func (s Suspect) cannotStart(ctx context.Context, reader client.Reader, pod *freshness.Pod, now time.Time) string {
	waits := pod.NotReady && pod.StartedAt.IsZero() && now.Sub(pod.CreatedAt) >= sourceDelay
	if !s.managed || !waits {
		return ""
	}
	for _, reference := range pod.SourceRefs {
		if !reference.Required {
			continue
		}
		key := source.Key{Namespace: s.Key.Namespace, Source: reference.Source}
		if metadata, err := (&source.Reader{Cache: reader}).Metadata(ctx, key); err == nil && metadata == nil {
			return "cannot start, because " + reference.DisplayName() + " does not exist"
		}
	}
	if pod.Failing {
		return "cannot start (CreateContainerConfigError), which usually means that a Secret, ConfigMap or key is missing"
	}
	return ""
}
