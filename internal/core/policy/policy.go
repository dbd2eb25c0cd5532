// Package policy decides which workloads the policies of a namespace manage, and which of their sources count.
package policy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/compat"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Policy is a KickPolicy or a ClusterKickPolicy with its selectors parsed.
type Policy struct {
	// Name is unique among the policies of a workload: the name of a cluster policy begins with its kind.
	Name string
	// CreatedAt is when the policy was created.
	CreatedAt time.Time
	// Cluster is true for a ClusterKickPolicy. RestrictOnly is true if it manages nothing by itself.
	Cluster, RestrictOnly bool
	// ScheduleOnly is true for a plain freeze, whose guard applies only while it holds restarts back.
	ScheduleOnly bool
	// NeedsClusterOverride is true if an override from within a namespace does not pass the policy.
	NeedsClusterOverride bool
	// DenyUnlessRedirected is set by Guards on a Redirect to which a cluster's Enforce yields. A restart that is not redirected is refused.
	DenyUnlessRedirected bool

	Suspended bool
	// DryRun is true for a policy that only says what it would restart.
	DryRun bool
	// TrustsExistingPods is true if Pods count as fresh when KICK first meets them.
	TrustsExistingPods bool
	// ByKey is true if only the keys that a workload consumes count.
	ByKey bool
	// Schedule says when restarts may run. An invalid schedule is closed.
	Schedule schedule.Schedule
	// QuietPeriod is the pause in the changes that a restart waits for. MaxQuiet bounds that wait.
	QuietPeriod, MaxQuiet time.Duration
	// MinInterval is the shortest time between two restarts of a workload.
	MinInterval time.Duration
	// RolloutDeadline is how long a rollout may go without progress, zero for the default.
	RolloutDeadline time.Duration
	// MaxConcurrent is how many workloads of the policy may be restarting at the same time, zero for any number.
	MaxConcurrent int
	// Canaries is how many workloads try a change before the others, zero if all restart at once.
	Canaries int
	// CanarySoak is how long the new Pods of a canary have to stay ready.
	CanarySoak time.Duration
	// SharedSources are the sources whose copies in the namespaces of a cluster policy have their canaries in common.
	SharedSources []sourceref.Source
	// IgnoresBudgets is true if restarts need not wait for PodDisruptionBudgets.
	IgnoresBudgets bool
	// IgnoresHelm is true if restarts need not wait for Helm.
	IgnoresHelm bool
	// AcceptsDowntime is true if a restart by eviction may leave no Pod that serves.
	AcceptsDowntime bool
	// FollowsCSI is true if rotations by the Secrets Store CSI driver count.
	FollowsCSI bool
	// WithoutSecrets is true if KICK may not read Secrets. It is a setting of the installation, so Parse leaves it false.
	WithoutSecrets bool
	// Expiry is how long before the end of a running certificate its renewal passes the schedule, zero for never.
	Expiry time.Duration
	// Guard says what becomes of restarts that bypass KICK.
	Guard v1alpha1.GuardMode
	// Provider is the GitOps tool that restarts wait for.
	Provider v1alpha1.GitOpsProvider
	// RequireReconciled is true if the owner has to be in sync. Otherwise open sync windows are enough.
	RequireReconciled bool
	// SelectorsValid is false for a policy whose selectors or settings for Reloader do not parse: it selects nothing.
	SelectorsValid bool

	// kinds is nil for a policy that reaches every kind.
	kinds        []v1alpha1.WorkloadKind
	namespaces   matcher
	workloads    matcher
	dependencies matcher
	// canaryNamespaces is nil if every namespace can supply canaries.
	canaryNamespaces matcher

	honoredTools     []v1alpha1.Tool
	ignoresGenerated bool
	// reloader is nil unless the policy honours Reloader. renames is true if the policy changes any of its names.
	reloader                          *compat.ReloaderAnnotations
	renamesAnnotations, autoReloadAll bool
	// sourceKinds is empty for both kinds.
	sourceKinds []v1alpha1.SourceKind
	// triggers and owners are those of one workload. For sets them.
	triggers []toolTriggers
	owners   []metav1.OwnerReference
}

// Parse checks the spec of a policy and parses it. All faults are returned at once, with the path of each field. A fault in
// a selector makes the policy select nothing. A fault in the schedule keeps it closed.
func Parse(object v1alpha1.Policy) (parsed Policy, errs field.ErrorList) {
	if cluster, is := object.(*v1alpha1.ClusterKickPolicy); is {
		parsed, errs = parseCluster(cluster)
	} else {
		parsed, errs = parseSpec(object.GetName(), object.Terms())
		errs = append(errs, forbidSharedSources(&object.Terms().Restart)...)
	}
	parsed.CreatedAt = object.GetCreationTimestamp().Time
	return parsed, errs
}

func parseSpec(name string, spec *v1alpha1.KickPolicySpec) (Policy, field.ErrorList) {
	parsed := Policy{
		Name:               name,
		Suspended:          spec.Suspend,
		DryRun:             spec.DryRun,
		Guard:              spec.Guard,
		TrustsExistingPods: spec.Adoption == v1alpha1.AdoptionTrust,
		ByKey:              spec.Discovery.Granularity == v1alpha1.GranularityKey,
		FollowsCSI:         spec.Discovery.SecretsStoreCSI == v1alpha1.SourcesFollow,
		kinds:              KindsOf(&spec.Discovery),
		sourceKinds:        spec.Discovery.SourceKinds,
		workloads:          labels.Nothing(),
		dependencies:       labels.Nothing(),
	}
	parsed.honoredTools = spec.Discovery.Honor
	parsed.ignoresGenerated = spec.Discovery.GeneratedSources == v1alpha1.SourcesIgnore
	parsed.Provider = cmp.Or(spec.GitOps.Provider, v1alpha1.ProviderNone)
	parsed.RequireReconciled = ptr.Deref(spec.GitOps.RequireReconciled, true)
	windows, scheduleErrs := schedule.Parse(spec.Schedule.Windows, field.NewPath("spec", "schedule", "windows"))
	parsed.Schedule = windows
	parsed.Expiry = durationOrZero(spec.Schedule.Expiry)
	parsed.setLimits(&spec.Restart)
	discovery := &spec.Discovery
	path := field.NewPath("spec", "discovery")
	workloads, errs := parseSelector(&discovery.WorkloadSelector, path.Child("workloadSelector"))
	var dependencies matcher = labels.Everything()
	if discovery.DependencySelector != nil {
		var more field.ErrorList
		dependencies, more = parseSelector(discovery.DependencySelector, path.Child("dependencySelector"))
		errs = append(errs, more...)
	}
	if errs = append(errs, parsed.parseReloader(discovery.Reloader, path.Child("reloader"))...); len(errs) == 0 {
		parsed.SelectorsValid = true
		parsed.workloads = workloads
		parsed.dependencies = dependencies
	}
	return parsed, append(errs, scheduleErrs...)
}

func (p *Policy) setLimits(restart *v1alpha1.Restart) {
	p.QuietPeriod = durationOrZero(restart.QuietPeriod)
	p.MaxQuiet = durationOrZero(restart.MaxQuiet)
	p.MinInterval = durationOrZero(restart.MinInterval)
	p.RolloutDeadline = durationOrZero(restart.RolloutDeadline)
	p.MaxConcurrent = int(ptr.Deref(restart.MaxConcurrent, 0))
	p.CanarySoak = durationOrZero(restart.CanarySoak)
	p.Canaries = int(restart.Canary)
	p.IgnoresBudgets = restart.DisruptionBudgets == v1alpha1.BudgetsIgnore
	p.IgnoresHelm = restart.Helm == v1alpha1.HelmIgnore
	p.AcceptsDowntime = restart.Downtime == v1alpha1.DowntimeAccept
}

// durationOrZero reads a duration that the API server defaults; absent means none.
func durationOrZero(duration *v1alpha1.Duration) time.Duration {
	return ptr.Deref(duration, v1alpha1.Duration{}).Duration
}

// defaultKinds lacks Rollouts, so that an upgrade of KICK restarts nothing new.
var defaultKinds = []v1alpha1.WorkloadKind{v1alpha1.Deployment, v1alpha1.StatefulSet, v1alpha1.DaemonSet}

// KindsOf returns the kinds of workloads that a discovery asks for. The result is read-only.
func KindsOf(discovery *v1alpha1.Discovery) []v1alpha1.WorkloadKind {
	if len(discovery.Kinds) == 0 {
		return defaultKinds
	}
	return discovery.Kinds
}

// SelectsKind reports whether the policy reaches workloads of a kind.
func (p Policy) SelectsKind(kind v1alpha1.WorkloadKind) bool {
	return p.kinds == nil || slices.Contains(p.kinds, kind)
}

// MatchesKindAndLabels reports whether a workload has the kind and the labels that the policy asks for.
func (p Policy) MatchesKindAndLabels(workload Workload) bool {
	return p.SelectsKind(workload.Kind) && p.workloads.Matches(workload.Labels)
}

// SelectsWorkload reports whether the policy manages a workload. Under honor, an annotation or autoReloadAll has to switch it on.
func (p Policy) SelectsWorkload(workload Workload) bool {
	return p.MatchesKindAndLabels(workload) && (!p.HonorsAnnotations() || len(p.For(workload).triggers) > 0)
}

// NothingSelectedMessage says why the policy selects nothing although its workloadSelector matches. Covered is true if it covers some workload.
func (p Policy) NothingSelectedMessage(covered bool) string {
	if covered {
		return "spec.discovery.honor: selects nothing, because none of the matching workloads has an annotation that enables restarts " +
			"for the listed tools"
	}
	return fmt.Sprintf("spec.discovery.kinds: selects nothing, because no matching workload has one of the kinds %s", p.kinds)
}
