package kubectl

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

// readReloaders finds the installations of Stakater Reloader by their Deployments and their published settings.
func (m migrationReader) readReloaders(ctx context.Context, into *migrate.Cluster) error {
	var infos corev1.ConfigMapList
	if _, err := m.listAllOrCurrentNamespace(ctx, &infos, client.MatchingFields{"metadata.name": migrate.MetaInfoConfigMap}); err != nil {
		return fmt.Errorf("look for the settings of Reloader: %w", err)
	}
	var list appsv1.DeploymentList
	all, err := m.listAllOrCurrentNamespace(ctx, &list)
	if err != nil {
		return fmt.Errorf("look for Reloader: %w", err)
	}
	deployments := make([]*appsv1.Deployment, len(list.Items))
	for i := range list.Items {
		deployments[i] = &list.Items[i]
	}
	into.Reloaders = migrate.Find(ctx, m.Client, infos.Items, deployments, all)
	into.Waves = migrate.FindWaves(deployments)
	switch {
	case !all:
		m.PrintErrLine("Not seen: the flags of Reloader, because you may not search all namespaces. The output may miss workloads that " +
			"Reloader restarts because of --auto-reload-all or renamed annotations.")
	case len(into.Reloaders) == 0:
		m.PrintErrLine("No flags of Reloader were found, so its defaults are assumed.")
	}
	return nil
}

// listAllOrCurrentNamespace lists objects in all namespaces. If that is forbidden, it lists the current namespace and returns false.
func (m migrationReader) listAllOrCurrentNamespace(
	ctx context.Context, list client.ObjectList, options ...client.ListOption,
) (all bool, err error) {
	if err = m.Client.List(ctx, list, options...); !apierrors.IsForbidden(err) {
		return true, err
	}
	err = m.Client.List(ctx, list, append(options, client.InNamespace(m.Namespace))...)
	if apierrors.IsForbidden(err) {
		err = nil
	}
	return false, err
}
