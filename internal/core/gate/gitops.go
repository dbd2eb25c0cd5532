package gate

import (
	"fmt"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
)

// ownerRecheckInterval is how often a restart that waits for an owner is checked again, in case a watch event was lost.
const ownerRecheckInterval = 10 * time.Minute

// unavailableRecheckInterval applies while the owner cannot be read. No event announces that a missing permission was granted.
const unavailableRecheckInterval = time.Minute

// checkOwner blocks until the GitOps tool of each policy has exactly one owner for the workload, and still reconciles that owner.
func checkOwner(input Input) *Block {
	return input.checkProviders(func(p policy.Policy, facts *gitops.Facts) *gitops.Block {
		gitOpsOwner, toolBlock := facts.Owner(p.Provider)
		if toolBlock != nil || !p.RequireReconciled {
			return toolBlock
		}
		return gitOpsOwner.CheckActive()
	})
}

// checkSyncWindows blocks while the sync windows of the owner are closed.
func checkSyncWindows(input Input) *Block {
	return input.checkProviders(func(p policy.Policy, facts *gitops.Facts) *gitops.Block {
		gitOpsOwner, toolBlock := facts.Owner(p.Provider)
		if toolBlock != nil {
			return nil // The owner link reports this hold.
		}
		return gitOpsOwner.CheckWindows(input.Now, input.Manual)
	})
}

// checkSyncState blocks while the owner is syncing or differs from its source.
func checkSyncState(input Input) *Block {
	return input.checkProviders(func(p policy.Policy, facts *gitops.Facts) *gitops.Block {
		gitOpsOwner, toolBlock := facts.Owner(p.Provider)
		if toolBlock != nil || !p.RequireReconciled {
			return nil
		}
		if toolBlock = gitOpsOwner.CheckSynced(); toolBlock != nil {
			toolBlock.Message = "the restart waits because " + toolBlock.Message
		}
		return toolBlock
	})
}

// checkProviders puts a question to the tool of each policy, and returns the first hold.
func (i Input) checkProviders(checkProvider func(policy.Policy, *gitops.Facts) *gitops.Block) *Block {
	for _, p := range i.Scope.Policies {
		if p.Provider == v1alpha1.ProviderNone {
			continue
		}
		owners := i.Owners // Only this copy escapes to the heap, not the input of every check.
		if toolBlock := checkProvider(p, &owners); toolBlock != nil {
			return i.fromGitOpsBlock(toolBlock)
		}
	}
	return nil
}

func (i Input) fromGitOpsBlock(toolBlock *gitops.Block) *Block {
	block := &Block{Wait: toolBlock.Wait, Message: toolBlock.Message, RecheckAt: toolBlock.RecheckAt}
	if !toolBlock.OpensAt.IsZero() {
		block.OpensAt = toolBlock.OpensAt.Format(time.RFC3339)
	}
	switch {
	case !block.RecheckAt.IsZero():
	case toolBlock.Reason == v1alpha1.ReasonProviderUnavailable:
		block.RecheckAt = i.Now.Add(unavailableRecheckInterval)
	default:
		block.RecheckAt = i.Now.Add(ownerRecheckInterval)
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
func OwnerOf(scope policy.Effective, facts *gitops.Facts) *v1alpha1.Owner {
	for _, provider := range scope.Providers() {
		if gitOpsOwner, toolBlock := facts.Owner(provider); toolBlock == nil {
			return gitOpsOwner.Status()
		}
	}
	return nil
}
