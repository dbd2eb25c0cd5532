package gate

import (
	"fmt"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
)

// ownerRecheck is how often a restart that waits for an owner is checked again, in case a watch event was lost.
const ownerRecheck = 10 * time.Minute

// unreadableRecheck applies while the owner cannot be read. No event announces that a missing permission was granted.
const unreadableRecheck = time.Minute

// owner blocks until the GitOps tool of each policy has exactly one owner for the workload, and still reconciles that owner.
func owner(input Input) *Block {
	return input.ask(func(p policy.Policy, facts *gitops.Facts) *gitops.Hold {
		known, hold := facts.Owner(p.Provider)
		if hold != nil || !p.RequireReconciled {
			return hold
		}
		return known.Active()
	})
}

// syncWindows blocks while the sync windows of the owner are closed.
func syncWindows(input Input) *Block {
	return input.ask(func(p policy.Policy, facts *gitops.Facts) *gitops.Hold {
		known, hold := facts.Owner(p.Provider)
		if hold != nil {
			return nil // The owner link reports this hold.
		}
		return known.Windows(input.Now, input.Manual)
	})
}

// inSync blocks while the owner is syncing or differs from its source.
func inSync(input Input) *Block {
	return input.ask(func(p policy.Policy, facts *gitops.Facts) *gitops.Hold {
		known, hold := facts.Owner(p.Provider)
		if hold != nil || !p.RequireReconciled {
			return nil
		}
		if hold = known.Synced(); hold != nil {
			hold.Message = "the restart waits because " + hold.Message
		}
		return hold
	})
}

// ask puts a question to the tool of each policy, and returns the first hold.
func (i Input) ask(question func(policy.Policy, *gitops.Facts) *gitops.Hold) *Block {
	for _, p := range i.Scope.Policies {
		if p.Provider == v1alpha1.ProviderNone {
			continue
		}
		owners := i.Owners // Only this copy escapes to the heap, not the input of every check.
		if hold := question(p, &owners); hold != nil {
			return i.blockOf(hold)
		}
	}
	return nil
}

func (i Input) blockOf(hold *gitops.Hold) *Block {
	block := &Block{Wait: hold.Wait, Message: hold.Message, RecheckAt: hold.RecheckAt}
	if !hold.OpensAt.IsZero() {
		block.OpensAt = hold.OpensAt.Format(time.RFC3339)
	}
	switch {
	case !block.RecheckAt.IsZero():
	case hold.Reason == v1alpha1.ReasonProviderUnavailable:
		block.RecheckAt = i.Now.Add(unreadableRecheck)
	default:
		block.RecheckAt = i.Now.Add(ownerRecheck)
	}
	return block
}

func whyOwnerAllows(input Input) string {
	if len(input.Scope.Providers()) == 0 {
		return "no policy waits for Argo CD or Flux"
	}
	if owner := OwnerOf(input.Scope, &input.Owners); owner != nil {
		return fmt.Sprintf("%s %s/%s allows the restart", owner.Kind, owner.Namespace, owner.Name)
	}
	return "not checked, because the GitOps owner is unknown"
}

// OwnerOf returns the owner for the status of a request. It is nil if no policy names a provider or the owner is unknown.
func OwnerOf(scope policy.Scope, facts *gitops.Facts) *v1alpha1.Owner {
	for _, provider := range scope.Providers() {
		if known, hold := facts.Owner(provider); hold == nil {
			return known.Status()
		}
	}
	return nil
}
