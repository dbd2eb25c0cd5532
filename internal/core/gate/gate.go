// Package gate decides whether a restart may run now. The gate is an ordered chain of pure checks over gathered facts. Every
// check has to allow the restart, and the first check that blocks gives the reason.
package gate

import (
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Input is what the checks look at.
type Input struct {
	Namespace string
	Scope     policy.Effective
	Now       time.Time
	// LatestChangeAt is the time of the latest change behind the restart. It is zero if the restart is already decided.
	LatestChangeAt time.Time
	// RequestedAt is when the restart was first asked for.
	RequestedAt time.Time
	// Manual is true if a person asked for the restart. Override lets the restart bypass windows, GitOps, Helm, budgets and canaries.
	Manual, Override bool
	// ClusterOverride extends Override to the cluster policies that need it.
	ClusterOverride bool
	// LastRestart is the restart before this one.
	LastRestart LastRestart
	// Writers names the field managers of each source.
	Writers map[sourceref.Source]string
	// ChangesToDeliver are the changes that the restart would bring, and History the restarts before it, newest first.
	ChangesToDeliver freshness.Changes
	History          []v1alpha1.RestartRecord
	// Urgent is true if Pods fail, since the restart may fix them.
	Urgent bool
	// Reverts holds the Secrets of the Secrets Store CSI driver whose content is unlikely to last.
	Reverts map[sourceref.Source]sourcerecord.Revert

	// Stale is true once Pods are known to be stale. Some checks apply only then.
	Stale bool
	// MissingSources names the required sources and keys that do not exist.
	MissingSources []string
	// ConcurrencyMessage says which limit on concurrent restarts is reached, empty for none.
	ConcurrencyMessage string
	// Owners is what the GitOps tools say about the workload.
	Owners gitops.Facts
	// HelmRelease is the Helm release that owns the workload.
	HelmRelease helm.Release
	// Traits are the properties of the workload's kind.
	Traits rollout.Traits
	// HasBudget is true if a PodDisruptionBudget selects the Pods.
	HasBudget bool
	// Eviction is what the restart of an Argo Rollout would meet, nil for other kinds.
	Eviction *argo.Eviction
	// ArgoRelease is the release of an Argo Rollout that has to deliver the changes, nil for none.
	ArgoRelease *argo.Release
	// BudgetMessage says which PodDisruptionBudget has no room, empty for none.
	BudgetMessage string
	// Canaries is the place of the workload among the others that its changes concern.
	Canaries canary.Assignment
	// ReportedGate is the wait that the request shows. It stands in for the canaries of shared sources where copies cannot be compared.
	ReportedGate *v1alpha1.Gate
	// CertificateExpiresAt is the end of a running certificate that the restart would renew, zero for none.
	CertificateExpiresAt time.Time
}

// Block says why a restart may not run now.
type Block struct {
	requeststatus.Wait
	Message string
	// OpensAt is when the gate opens, RFC 3339 in the time zone of the window that decides it; empty if not known.
	OpensAt string
	// EndsAt is the end of a quiet period or an interval, RFC 3339 in UTC; empty for other waits.
	EndsAt string
	// Overridable is true if an override passes the link.
	Overridable bool
	// RecheckAt is when to ask again if nothing happens before; zero for no need.
	RecheckAt time.Time
	// ForCertificate is true if OpensAt comes from schedule.expiry.
	ForCertificate bool
	// Policies names the policies that hold the restart, each with its kind.
	Policies []string
	// Canary names the workload that the restart waits for. In another namespace, only CanaryUID identifies it.
	Canary    string
	CanaryUID types.UID
}

// CheckName of a link of the chain.
type CheckName string

// The links that callers look for by name.
const (
	CheckSuspend        CheckName = "suspend"
	CheckDryRun         CheckName = "dry run"
	CheckSchedule       CheckName = "schedule"
	CheckMissingSources CheckName = "missing sources"
	CheckHelm           CheckName = "Helm release"
	CheckCanary         CheckName = "canary"
)

// check is one link of the chain: it returns nil to allow.
type check func(Input) *Block

// overridable marks a link that an override passes.
const overridable, notOverridable = true, false

// notApplicable is the explanation of a link that has nothing to check for the workload.
const notApplicable = ""

var checks = []struct {
	name CheckName
	check
	// whyOpen explains an input that the check allows.
	whyOpen  func(Input) string
	passable bool
}{
	{CheckSuspend, checkSuspended, whyNotSuspended, notOverridable},
	{CheckDryRun, checkDryRun, whyDryRunAllows, notOverridable},
	{CheckSchedule, checkSchedule, whyScheduleAllows, overridable},
	{CheckMissingSources, checkMissingSources, whySourcesAllow, notOverridable},
	{"GitOps owner", checkOwner, whyOwnerAllows, overridable},
	{"sync windows", checkSyncWindows, whyOwnerAllows, overridable},
	{"sync state", checkSyncState, whyOwnerAllows, overridable},
	{CheckHelm, checkHelmRelease, whyHelmReleaseAllows, overridable},
	{"Argo release", checkArgoRelease, whyArgoReleaseAllows, overridable},
	{"quiet period", checkQuietPeriod, whyQuietPeriodAllows, notOverridable},
	{"minimum interval", checkMinInterval, whyIntervalAllows, notOverridable},
	{"eviction", checkEviction, whyEvictionAllows, notOverridable},
	{"disruption budget", checkBudgets, whyBudgetsAllow, overridable},
	{CheckCanary, checkCanaries, whyCanariesAllow, overridable},
	{"concurrency", checkConcurrency, whyLimitsAllow, notOverridable},
}

// CheckResult is the answer of one link of the chain.
type CheckResult struct {
	Name CheckName
	// Block says why the link holds the restart back. It is nil if the link allows the restart.
	Block *Block
	// Overridden is true if only an override opens the link.
	Overridden bool
	// WhyOpen says why the link allows the restart. It returns nothing if the link does not apply to the workload. Only the plugin calls
	// it, because it may search the schedules.
	WhyOpen func(Input) string
}

// RunChecks asks the whole chain.
func RunChecks(input Input) []CheckResult {
	results := make([]CheckResult, len(checks))
	for i, gateCheck := range checks {
		block := gateCheck.check(input)
		results[i] = CheckResult{Name: gateCheck.name, WhyOpen: gateCheck.whyOpen}
		if block != nil && gateCheck.passable && input.Override {
			block = checkAfterOverride(gateCheck.check, input)
			results[i].Overridden = block == nil
		}
		if block != nil {
			results[i].Block = block
			block.Overridable = gateCheck.passable
		}
	}
	return results
}

// checkAfterOverride asks a link again, for the policies that the override does not pass.
func checkAfterOverride(gateCheck check, input Input) *Block {
	if input.Scope = input.Scope.AfterOverride(true, input.ClusterOverride); !input.Scope.Managed() {
		return nil
	}
	block := gateCheck(input)
	if block != nil {
		block.Policies = blockingPolicies(gateCheck, input)
		block.Message += "; the override does not bypass this wait, because a ClusterKickPolicy has overrideRight: Cluster; request the " +
			"restart again as a user with the override permission on clusterkickpolicies"
	}
	return block
}

// Evaluate returns nil if the restart may run, and otherwise the first block. Its message also names the later blocks that
// will not end by themselves.
func Evaluate(input Input) *Block {
	var first *Block
	var others []string
	for i, gateCheck := range RunChecks(input) {
		switch block := gateCheck.Block; {
		case block == nil:
		case first == nil && block.Policies != nil:
			first = block
		case first == nil:
			first = block
			block.Policies = blockingPolicies(checks[i].check, input)
		case !block.EndsSoon():
			others = append(others, block.Reason)
		}
	}
	if len(others) > 0 {
		first.Message += "; the restart is also blocked by " + strings.Join(others, ", ")
	}
	return first
}

// checkSuspended blocks a workload that only suspended policies manage, or that a suspended cluster policy selects.
func checkSuspended(input Input) *Block {
	suspendedPolicies := input.Scope.Filter(func(p policy.Policy) bool { return p.Suspended }).Names()
	if len(suspendedPolicies) == 0 {
		return nil
	}
	which := "every policy"
	if len(suspendedPolicies) < len(input.Scope.Policies) {
		which = "a policy"
	}
	return &Block{
		Wait: requeststatus.PolicySuspended,
		Message: fmt.Sprintf("%s that selects the workload is suspended: %s; the restart waits until you set spec.suspend to false",
			which, strings.Join(suspendedPolicies, ", ")),
	}
}

func whyNotSuspended(Input) string { return "a policy that is not suspended selects the workload" }

// checkDryRun blocks a stale workload that only dry runs manage.
func checkDryRun(input Input) *Block {
	if !input.Stale || !input.Scope.DryRun() {
		return nil
	}
	return &Block{
		Wait: requeststatus.DryRun,
		Message: fmt.Sprintf("KICK would restart the workload, but every policy that selects it is in dry-run mode: %s",
			strings.Join(input.Scope.Filter(func(p policy.Policy) bool { return p.DryRun }).Names(), ", ")),
	}
}

func whyDryRunAllows(input Input) string {
	if input.Scope.DryRun() {
		return "in dry-run mode, but there is nothing to restart"
	}
	return "not in dry-run mode"
}

// checkMissingSources blocks a workload whose new Pods could not start: Pods with old content are better than none.
func checkMissingSources(input Input) *Block {
	if !input.Stale || len(input.MissingSources) == 0 {
		return nil
	}
	return &Block{
		Wait: requeststatus.MissingSource,
		Message: fmt.Sprintf("new Pods would not start without %s; the restart waits until you add what is missing, or mark the reference "+
			"as optional",
			strings.Join(input.MissingSources, ", ")),
	}
}

func whySourcesAllow(input Input) string {
	if len(input.MissingSources) > 0 {
		return "checked only when Pods are stale; missing: " + strings.Join(input.MissingSources, ", ")
	}
	return "every Secret, ConfigMap and key that new Pods require exists"
}

// checkConcurrency blocks a workload while a limit on concurrent restarts is reached.
func checkConcurrency(input Input) *Block {
	if !input.Stale || input.ConcurrencyMessage == "" {
		return nil
	}
	return &Block{Wait: requeststatus.ConcurrencyLimit, Message: input.ConcurrencyMessage}
}

func whyLimitsAllow(Input) string { return "no concurrency limit is reached" }

// blockingPolicies names the policies for whose sake a link blocks, each with its kind. A link that blocks under no policy at all has none.
func blockingPolicies(gateCheck check, input Input) []string {
	blocksUnder := func(policies ...policy.Policy) bool {
		alone := input
		alone.Scope = policy.Effective{Policies: policies}
		return gateCheck(alone) != nil
	}
	if blocksUnder() {
		return nil
	}
	var names []string
	for _, p := range input.Scope.Policies {
		if blocksUnder(p) {
			names = append(names, p.Reference())
		}
	}
	return names
}
