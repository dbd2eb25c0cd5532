package preview

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// recentRestartPeriod covers a monthly restart.
const recentRestartPeriod = 35 * 24 * time.Hour

// ExternalRestartWarnings warns if the policies would refuse a restart like a recent restart by a user or another tool.
func ExternalRestartWarnings(w *workload.Workload, before, after []policy.Policy, now time.Time) []string {
	guardPolicy, _ := policy.StrictestGuard(policy.GuardPolicies(after, w.ForPolicy(), w.ForPolicy(), now))
	var stamps []string
	for _, button := range registration.RestartButtons {
		stamps = append(stamps, w.TemplateAnnotations()[string(button.Annotation)])
	}
	// Argo's controller rewrites restartAt, so for a managed Argo Rollout the value may come from KICK.
	rewritten := w.RolloutState().RestartsByEviction && policy.EffectiveFor(before, w.ForPolicy()).Managed()
	if !w.HasOwnStamp() && !rewritten {
		stamps = append(stamps, w.Stamp())
	}
	for _, stamp := range slices.Backward(stamps) {
		at, err := time.Parse(time.RFC3339, stamp)
		if err == nil && now.Sub(at) < recentRestartPeriod && guardPolicy.Guard == v1alpha1.GuardEnforce {
			return []string{fmt.Sprintf("a user or another tool restarted this workload at %s, and %s would reject the next such restart, "+
				"for example by a CronJob; set spec.guard: Redirect to keep such restarts working, and follow them with kubectl kick "+
				"wait, because kubectl rollout status can succeed before the restart", stamp, guardPolicy.DisplayName())}
		}
	}
	return nil
}

// reloadSidecarPattern matches the names and images of sidecars such as prometheus-config-reloader, configmap-reload and k8s-sidecar.
var reloadSidecarPattern = regexp.MustCompile(`(^|[^p])reload|k8s-sidecar`)

// ReloadSidecarWarnings warns of the sources that cause restarts although a sidecar reloads them. The workload must not come from a cache.
func ReloadSidecarWarnings(w *workload.Workload, sources []explain.Source) (warnings []string) {
	spec := w.PodSpec()
	downtimeNote := ""
	if w.RolloutState().Recreates {
		downtimeNote = ", and with the Recreate strategy each restart causes downtime"
	}
	runsOnce := func(c corev1.Container) bool { return c.RestartPolicy == nil }
	running := append(slices.DeleteFunc(slices.Clone(spec.InitContainers), runsOnce), spec.Containers...)
	for _, reference := range w.References() {
		sidecar := slices.IndexFunc(running, func(c corev1.Container) bool {
			mounts := slices.Contains(reference.Readers, sourceref.Reader{Container: c.Name, Channel: sourceref.Volume})
			return mounts && len(running) > 1 && reloadSidecarPattern.MatchString(c.Name+" "+c.Image)
		})
		followed := slices.ContainsFunc(sources, func(s explain.Source) bool { return s.Name == reference.String() && causesRestarts(s) })
		inEnvironment := slices.ContainsFunc(reference.Readers, func(r sourceref.Reader) bool { return r.Channel == sourceref.Environment })
		if sidecar >= 0 && followed && !inEnvironment {
			warnings = append(warnings, fmt.Sprintf("the sidecar %s seems to reload %s, so restarts for its changes may be unnecessary%s; "+
				"if no other workload needs these restarts, run: %s", running[sidecar].Name, reference.DisplayName(), downtimeNote,
				gitops.LabelCommand(reference.DisplayName(), w.Key.Namespace, w.Labels(), policy.IgnoreLabel+"=true")))
		}
	}
	return warnings
}
