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
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/words"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

// checkOtherTools says when Reloader or Wave runs beside KICK, and which workloads each change then restarts twice.
func checkOtherTools(ctx context.Context, e *examination) {
	all, err := (&workload.Client{Live: e.Client}).InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		return // The check of the manifests has reported it.
	}
	for _, w := range all {
		deployment, is := w.Object().(*appsv1.Deployment)
		if !is || deployment.Status.Replicas == 0 {
			continue
		}
		switch {
		case migrate.IsReloader(deployment):
			reloader, _ := migrate.Running(deployment) // Flags that do not parse leave the defaults.
			e.beside(ctx, v1alpha1.Reloader, deployment, all, func(w *workload.Workload) bool {
				var namespace corev1.Namespace
				if reloader.SelectsNamespaces() {
					_ = e.Client.Get(ctx, client.ObjectKey{Name: w.Key.Namespace}, &namespace) // Unknown labels count as selected.
				}
				return reloader.Restarts(migrate.WorkloadOf(w), namespace.Labels)
			})
		case migrate.IsWave(deployment):
			e.beside(ctx, v1alpha1.Wave, deployment, all, func(w *workload.Workload) bool {
				return foreign.TriggersOf(v1alpha1.Wave, w.Described().Annotated()).Asked()
			})
		}
	}
}

func (e *examination) beside(
	ctx context.Context, tool v1alpha1.Tool, runs *appsv1.Deployment, all []*workload.Workload, restarts func(*workload.Workload) bool,
) {
	var shared []string
	for _, w := range all {
		policies, read := e.policiesIn(ctx, w.Key.Namespace)
		if !read {
			return
		}
		if scope := policy.ScopeOf(policies, w.Described()); scope.Managed() && !scope.DryRun() && restarts(w) {
			shared = append(shared, located(w.Key))
		}
	}
	if slices.Sort(shared); len(shared) == 0 {
		e.ok("%s runs in namespace %s, and restarts no workload that KICK restarts", tool, runs.Namespace)
		return
	}
	e.found(Warning, "uninstall "+string(tool)+", or run: kubectl scale deployment/"+runs.Name+" -n "+runs.Namespace+" --replicas=0",
		"%s runs in namespace %s, so both tools restart %s; it also passes KICK's windows", tool, runs.Namespace, words.Some(shared))
}
