package scan

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/internal/cluster/moment"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/replacement"
)

// This file has the remedies in which a user replaces Pods. For a managed workload they need the facts of explain, which a scan lacks.

// ownerName is the namespace of an owner, with KIND/NAME.
type ownerName = types.NamespacedName

// manualStep is how a user replaces the Pods of an owner, whether or not KICK finds them stale. key is zero unless the owner is a workload.
type manualStep struct {
	Restart
	key workload.Key
}

// replacedBy returns the remedy for a method, without a summary.
func (c *checker) replacedBy(o *owner, method replacement.Method) Restart {
	mayBeManaged := o.effective.Managed() || len(c.forbiddenPolicyReads) > 0
	if mayBeManaged && !c.kickAbsent() {
		return Restart{Remedy: method.Pointer(o.target()), method: method}
	}
	unmanaged := replacement.Unmanaged{
		Key: o.workload.Key, State: o.workload.RolloutState(), Pods: o.pods, Changes: freshness.Changes{},
		FailingPods: c.failingPods[o.namespace], Now: c.now,
	}
	for _, reference := range o.references {
		key := source.Key{Namespace: o.namespace, Source: reference.Source}
		if h := c.histories[key]; h != nil {
			unmanaged.Changes[reference.Source] = h.Time()
		} else if metadata := c.metadata(key); metadata != nil {
			unmanaged.Changes[reference.Source] = source.LastWrite(metadata)
		}
	}
	return Restart{Remedy: unmanaged.Advise(method)}
}

func (c *checker) paused(o *owner) Restart {
	return c.replacedBy(o, replacement.Resume).because("it is paused")
}

func (c *checker) partitioned(o *owner) Restart {
	return c.replacedBy(o, replacement.LowerPartition).because("its rolling update partition excludes some Pods")
}

// howToReplace is the remedy of Report.HowToReplace.
func (c *checker) howToReplace(o *owner) Restart {
	if o.workload == nil {
		return Restart{Remedy: o.otherRestart().Remedy}
	}
	switch state := o.workload.RolloutState(); {
	case o.templateUser != "", state.OnDelete:
		return c.replacedBy(o, replacement.DeletePods)
	case state.Partitioned, !o.effective.Managed(), o.effective.DryRun(), c.kickAbsent(), c.kickDown():
		return c.replacedBy(o, replacement.RestartDirectly)
	case state.Paused:
		return c.replacedBy(o, replacement.ResumeAndRequest)
	default:
		return Restart{Remedy: o.run(advice.Restart)}
	}
}

// HowToReplace says how a user replaces the Pods of an owner, whether or not KICK finds them stale.
func (r *Report) HowToReplace(namespace, owner string) advice.Steps {
	return r.manualSteps[ownerName{Namespace: namespace, Name: owner}].Remedy
}

// AwaitingUser names the managed workloads whose remedy is that the user replaces Pods, the worst first.
func (r *Report) AwaitingUser() (owners []types.NamespacedName) {
	seen := map[ownerName]bool{}
	for _, source := range r.Sources {
		for _, c := range source.Consumers {
			if name := (ownerName{Namespace: source.Namespace, Name: c.Owner}); c.Restart.method != 0 && !seen[name] {
				seen[name] = true
				owners = append(owners, name)
			}
		}
	}
	return owners
}

// Shown returns as many owners as a list in a text shows.
func Shown(owners []types.NamespacedName) []types.NamespacedName {
	return owners[:min(len(owners), maxListItems)]
}

// adviceTimeout bounds Advise.
const adviceTimeout = 30 * time.Second

// Advise replaces the pointers to explain by the advice of explain, for some owners. After an error or adviceTimeout the pointers stay,
// and are still right. The report may be nil.
func (r *Report) Advise(ctx context.Context, cluster *connection.Cluster, owners []types.NamespacedName) {
	if r == nil {
		return
	}
	advisers := r.gatherAdvice(ctx, cluster, owners)
	for name, advise := range advisers {
		if step := r.manualSteps[name]; step.method != 0 {
			step.advise(advise)
			r.manualSteps[name] = step
		}
	}
	for _, source := range r.Sources {
		for n, c := range source.Consumers {
			if advise := advisers[ownerName{Namespace: source.Namespace, Name: c.Owner}]; advise != nil && c.Restart.method != 0 {
				source.Consumers[n].Restart.advise(advise)
				if slices.Equal(r.Next, c.Restart.Remedy) {
					r.Next = source.Consumers[n].Restart.Remedy
				}
			}
		}
	}
}

// adviser is the result of inspect.Inspector.ToReplace.
type adviser = func(replacement.Method) advice.Steps

func (r *Restart) advise(advise adviser) {
	steps := advise(r.method)
	if r.alternative != nil {
		r.alternative = steps
		return
	}
	r.Remedy = steps
	r.Unchecked = nil
	for _, step := range steps {
		if step.Unchecked {
			r.Unchecked = append(r.Unchecked, step.Text)
		}
	}
}

func (r *Report) gatherAdvice(ctx context.Context, cluster *connection.Cluster, owners []ownerName) map[ownerName]adviser {
	awaiting := map[ownerName]bool{}
	for _, name := range r.AwaitingUser() {
		awaiting[name] = true
	}
	needsNoAdvice := func(name ownerName) bool { return !awaiting[name] && r.manualSteps[name].method == 0 }
	owners = slices.DeleteFunc(slices.Clone(owners), needsNoAdvice)
	if len(owners) == 0 {
		return nil
	}
	keys := make([]workload.Key, len(owners))
	for n, name := range owners {
		keys[n] = r.manualSteps[name].key
	}
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	cluster, _ = cluster.AtOneMoment(moment.NamespacesOf(keys))
	inspectors, err := inspect.NewInspectors(ctx, cluster, r.Namespace)
	if err != nil {
		return nil
	}
	advisers := map[ownerName]adviser{}
	for n, name := range owners {
		inspector := inspectors.In(name.Namespace)
		inspector.AssumeRefusal(r.refusals[name.Namespace])
		if advise, err := inspector.ToReplace(ctx, keys[n]); err == nil {
			advisers[name] = advise
		}
	}
	return advisers
}

// failingPodsOf returns the failing Pods of each namespace, apart from those whose node is down.
func failingPodsOf(owners []*owner, now time.Time) map[string][]freshness.Pod {
	failing := map[string][]freshness.Pod{}
	for _, o := range owners {
		for _, pod := range o.pods {
			if pod.Fails(now) && pod.NodeLostAt.IsZero() {
				failing[o.namespace] = append(failing[o.namespace], pod)
			}
		}
	}
	return failing
}
