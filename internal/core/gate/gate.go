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
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Input is what the checks look at.
type Input struct {
	Namespace string
	Scope     policy.Scope
	Now       time.Time
	// Latest is the time of the latest change behind the restart. It is zero if the restart is already decided.
	Latest time.Time
	// Since is when the restart was first asked for.
	Since time.Time
	// Manual is true if a person asked for the restart. Override lets the restart bypass windows, GitOps, Helm, budgets and canaries.
	Manual, Override bool
	// ClusterOverride extends Override to the cluster policies that need it.
	ClusterOverride bool
	// Last is the restart before this one.
	Last Restart
	// Writers names the field managers of each source.
	Writers map[deps.Source]string
	// Brings are the changes that the restart would bring, and History the restarts before it, newest first.
	Brings  freshness.Changes
	History []v1alpha1.RestartRecord
	// Urgent is true if Pods fail, since the restart may fix them.
	Urgent bool
	// Reverts holds the Secrets of the Secrets Store CSI driver whose content is unlikely to last.
	Reverts map[deps.Source]observation.Revert

	// Stale is true once Pods are known to be stale. Some checks apply only then.
	Stale bool
	// Missing names the required sources and keys that do not exist.
	Missing []string
	// Full says which limit on concurrent restarts is reached, empty for none.
	Full string
	// Owners is what the GitOps tools say about the workload.
	Owners gitops.Facts
	// Release is the Helm release that owns the workload.
	Release helm.Release
	// Evicts is true for an Argo Rollout, and HasBudget if a PodDisruptionBudget selects the Pods.
	Evicts, HasBudget bool
	// Eviction is what the restart of an Argo Rollout would meet, nil for other kinds.
	Eviction *argo.Eviction
	// ArgoRelease is the release of an Argo Rollout that has to deliver the changes, nil for none.
	ArgoRelease *argo.Release
	// Budget says which PodDisruptionBudget has no room, empty for none.
	Budget string
	// Canaries is the place of the workload among the others that its changes concern.
	Canaries canary.Verdict
	// Reported is the wait that the request shows. It stands in for the canaries of shared sources where copies cannot be compared.
	Reported *v1alpha1.Gate
	// CertificateEndsAt is the end of a running certificate that the restart would renew, zero for none.
	CertificateEndsAt time.Time
}

// Block says why a restart may not run now.
type Block struct {
	stored.Wait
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

// Name of a link of the chain.
type Name string

// The links that callers look for by name.
const (
	LinkSuspend  Name = "suspend"
	LinkDryRun   Name = "dry run"
	LinkSchedule Name = "schedule"
	LinkMissing  Name = "missing sources"
	LinkHelm     Name = "Helm release"
	LinkCanary   Name = "canary"
)

// check is one link of the chain: it returns nil to allow.
type check func(Input) *Block

// passable marks a link that an override passes.
const passable, binding = true, false

// notApplicable is the explanation of a link that has nothing to check for the workload.
const notApplicable = ""

var chain = []struct {
	name Name
	check
	// whyOpen explains an input that the check allows.
	whyOpen  func(Input) string
	passable bool
}{
	{LinkSuspend, suspended, whyNotSuspended, binding},
	{LinkDryRun, dryRun, whyDryRunAllows, binding},
	{LinkSchedule, windows, whyScheduleAllows, passable},
	{LinkMissing, missingSource, whySourcesAllow, binding},
	{"GitOps owner", owner, whyOwnerAllows, passable},
	{"sync windows", syncWindows, whyOwnerAllows, passable},
	{"sync state", inSync, whyOwnerAllows, passable},
	{LinkHelm, release, whyReleaseAllows, passable},
	{"Argo release", argoRelease, whyArgoReleaseAllows, passable},
	{"quiet period", quiet, whyQuiet, binding},
	{"minimum interval", minInterval, whyIntervalAllows, binding},
	{"eviction", eviction, whyEvictionAllows, binding},
	{"disruption budget", budget, whyBudgetsAllow, passable},
	{LinkCanary, canaries, whyCanariesAllow, passable},
	{"concurrency", concurrency, whyLimitsAllow, binding},
}

// Link is the answer of one link of the chain.
type Link struct {
	Name Name
	// Block says why the link holds the restart back. It is nil if the link allows the restart.
	Block *Block
	// Overridden is true if only an override opens the link.
	Overridden bool
	// WhyOpen says why the link allows the restart. It returns nothing if the link does not apply to the workload. Only the plugin calls
	// it, because it may search the schedules.
	WhyOpen func(Input) string
}

// Links asks the whole chain.
func Links(input Input) []Link {
	links := make([]Link, len(chain))
	for i, link := range chain {
		block := link.check(input)
		links[i] = Link{Name: link.name, WhyOpen: link.whyOpen}
		if block != nil && link.passable && input.Override {
			block = despiteOverride(link.check, input)
			links[i].Overridden = block == nil
		}
		if block != nil {
			links[i].Block, block.Overridable = block, link.passable
		}
	}
	return links
}

// despiteOverride asks a link again, for the policies that the override does not pass.
func despiteOverride(link check, input Input) *Block {
	if input.Scope = input.Scope.Despite(true, input.ClusterOverride); !input.Scope.Managed() {
		return nil
	}
	block := link(input)
	if block != nil {
		block.Policies = holders(link, input)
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
	for i, link := range Links(input) {
		switch block := link.Block; {
		case block == nil:
		case first == nil && block.Policies != nil:
			first = block
		case first == nil:
			first, block.Policies = block, holders(chain[i].check, input)
		case !block.Brief():
			others = append(others, block.Reason)
		}
	}
	if len(others) > 0 {
		first.Message += "; the restart is also blocked by " + strings.Join(others, ", ")
	}
	return first
}

// suspended blocks a workload that only suspended policies manage, or that a suspended cluster policy selects.
func suspended(input Input) *Block {
	holding := input.Scope.Where(func(p policy.Policy) bool { return p.Suspended }).Names()
	if len(holding) == 0 {
		return nil
	}
	which := "every policy"
	if len(holding) < len(input.Scope.Policies) {
		which = "a policy"
	}
	return &Block{
		Wait: stored.PolicySuspended,
		Message: fmt.Sprintf("%s that selects the workload is suspended: %s; the restart waits until you set spec.suspend to false",
			which, strings.Join(holding, ", ")),
	}
}

func whyNotSuspended(Input) string { return "a policy that is not suspended selects the workload" }

// dryRun blocks a stale workload that only dry runs manage.
func dryRun(input Input) *Block {
	if !input.Stale || !input.Scope.DryRun() {
		return nil
	}
	return &Block{
		Wait: stored.DryRun,
		Message: fmt.Sprintf("KICK would restart the workload, but every policy that selects it is in dry-run mode: %s",
			strings.Join(input.Scope.Where(func(p policy.Policy) bool { return p.DryRun }).Names(), ", ")),
	}
}

func whyDryRunAllows(input Input) string {
	if input.Scope.DryRun() {
		return "in dry-run mode, but there is nothing to restart"
	}
	return "not in dry-run mode"
}

// missingSource blocks a workload whose new Pods could not start: Pods with old content are better than none.
func missingSource(input Input) *Block {
	if !input.Stale || len(input.Missing) == 0 {
		return nil
	}
	return &Block{
		Wait: stored.MissingSource,
		Message: fmt.Sprintf("new Pods would not start without %s; the restart waits until you add what is missing, or mark the reference "+
			"as optional",
			strings.Join(input.Missing, ", ")),
	}
}

func whySourcesAllow(input Input) string {
	if len(input.Missing) > 0 {
		return "checked only when Pods are stale; missing: " + strings.Join(input.Missing, ", ")
	}
	return "every Secret, ConfigMap and key that new Pods require exists"
}

// concurrency blocks a workload while a limit on concurrent restarts is reached.
func concurrency(input Input) *Block {
	if !input.Stale || input.Full == "" {
		return nil
	}
	return &Block{Wait: stored.ConcurrencyLimit, Message: input.Full}
}

func whyLimitsAllow(Input) string { return "no concurrency limit is reached" }

// holders names the policies for whose sake a link blocks, each with its kind. A link that blocks under no policy at all has none.
func holders(link check, input Input) []string {
	under := func(policies ...policy.Policy) bool {
		alone := input
		alone.Scope = policy.Scope{Policies: policies}
		return link(alone) != nil
	}
	if under() {
		return nil
	}
	var names []string
	for _, p := range input.Scope.Policies {
		if under(p) {
			names = append(names, p.Reference())
		}
	}
	return names
}
