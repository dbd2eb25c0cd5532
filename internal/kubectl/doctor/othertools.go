package doctor

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/toolannotation"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
	"github.com/kick-dev/kick/internal/kubectl/replacement"
)

// checkOtherTools says when Reloader or Wave runs beside KICK, which workloads a change may then restart twice, and what
// Reloader has left paused.
func checkOtherTools(ctx context.Context, c *checker) {
	all, err := (&workload.Client{Live: c.Client}).InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		if c.Scope != "" { // Otherwise the check of the manifests has reported it.
			c.reportError(err, "whether Reloader or Wave runs in any namespace")
		}
		return
	}
	var deployments []*appsv1.Deployment
	for _, w := range all {
		if deployment, is := w.Object().(*appsv1.Deployment); is {
			deployments = append(deployments, deployment)
		}
	}
	all = slices.DeleteFunc(all, func(w *workload.Workload) bool { return c.Scope != "" && w.Key.Namespace != c.Scope })
	var infos corev1.ConfigMapList
	_ = c.Client.List(ctx, &infos, client.MatchingFields{"metadata.name": migrate.MetaInfoConfigMap}) // The Deployments suffice without it.
	reloaders := migrate.Find(ctx, c.Client, infos.Items, deployments, true)
	for i := range reloaders {
		if reloader := &reloaders[i]; reloader.Deployment != nil {
			c.checkDoubleRestarts(ctx, v1alpha1.Reloader, reloader.Deployment, all, func(w *workload.Workload) bool {
				var namespace corev1.Namespace
				if reloader.SelectsNamespaces() {
					_ = c.Client.Get(ctx, client.ObjectKey{Name: w.Key.Namespace}, &namespace) // Unknown labels count as selected.
				}
				return reloader.Restarts(migrate.WorkloadOf(w), namespace.Labels)
			})
		}
	}
	for _, wave := range migrate.FindWaves(deployments) {
		restarts := func(w *workload.Workload) bool { return wave.Restarts(migrate.WorkloadOf(w)) }
		c.checkDoubleRestarts(ctx, v1alpha1.Wave, wave.Deployment, all, restarts)
	}
	c.checkPausedByReloader(all, append(reloaders, migrate.Reloader{ReloaderAnnotations: toolannotation.DefaultReloaderAnnotations()}))
}

// checkPausedByReloader names the Deployments that only Reloader would resume.
func (c *checker) checkPausedByReloader(all []*workload.Workload, reloaders []migrate.Reloader) {
	var paused []string
	for _, w := range all {
		candidate := migrate.WorkloadOf(w)
		if slices.ContainsFunc(reloaders, func(r migrate.Reloader) bool { return r.HasPaused(candidate) }) {
			paused = append(paused, displayName(w.Key))
		}
	}
	slices.Sort(paused)
	if len(paused) > 0 {
		fix := replacement.Resume.Pointer(advice.In("NAMESPACE", "deployment/NAME")).String()
		c.report(Warning, fix,
			"Reloader has paused %s; KICK does not restart a paused Deployment, and only Reloader resumes it automatically",
			textutil.JoinShort(paused))
	}
}

func (c *checker) checkDoubleRestarts(
	ctx context.Context, tool v1alpha1.Tool, toolDeployment *appsv1.Deployment, all []*workload.Workload,
	restarts func(*workload.Workload) bool,
) {
	if toolDeployment.Status.Replicas == 0 {
		return
	}
	var shared []string
	for _, w := range all {
		policies, ok := c.policiesIn(ctx, w.Key.Namespace)
		if !ok {
			return
		}
		if effective := policy.EffectiveFor(policies, w.ForPolicy()); effective.Managed() && !effective.DryRun() && restarts(w) {
			shared = append(shared, displayName(w.Key))
		}
	}
	slices.Sort(shared)
	if len(shared) == 0 {
		c.ok("%s runs in namespace %s, but does not restart any workload that KICK restarts%s",
			tool, toolDeployment.Namespace, c.inScope())
		return
	}
	c.report(Warning,
		"uninstall "+string(tool)+", or run: kubectl scale deployment/"+toolDeployment.Name+" -n "+toolDeployment.Namespace+" --replicas=0",
		"%[1]s runs in namespace %[2]s, so both %[1]s and KICK restart %[3]s; %[1]s also bypasses KICK's maintenance windows",
		tool, toolDeployment.Namespace, textutil.JoinShort(shared))
}
