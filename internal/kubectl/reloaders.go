package kubectl

import (
	"context"
	"encoding/json"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

// reloaderInfo is the ConfigMap in which each Reloader publishes how it is set up.
//
// Source: pkg/common/metainfo.go of stakater/Reloader.
const reloaderInfo = "reloader-meta-info"

// reloaders finds the installations of Stakater Reloader by their published options, or else by their Deployments.
func (m migrationReader) reloaders(ctx context.Context, into *migrate.Cluster) error {
	found, all, err := m.publishedReloaders(ctx)
	if err == nil && len(found) == 0 {
		found, all, err = m.deployedReloaders(ctx)
	}
	switch {
	case err != nil:
		return fmt.Errorf("look for Reloader: %w", err)
	case !all:
		m.remark("Not seen: the flags of Reloader, since you may not look for it in all namespaces. Workloads that it restarts by " +
			"--auto-reload-all or by annotations with other names may be missing.")
	case len(found) == 0:
		m.remark("No flags of Reloader were found, so its defaults are assumed.")
	}
	into.Reloaders = found
	return nil
}

// publishedReloaders reads the published options. Options that a removed Reloader left behind count only if no Reloader runs.
func (m migrationReader) publishedReloaders(ctx context.Context) (found []migrate.Reloader, all bool, err error) {
	var list corev1.ConfigMapList
	if all, err = m.anywhere(ctx, &list, client.MatchingFields{"metadata.name": reloaderInfo}); err != nil {
		return nil, all, err
	}
	var gone []migrate.Reloader
	for i := range list.Items {
		info := &list.Items[i]
		reloader, err := migrate.Published(info.Namespace, info.Data["reloaderOptions"])
		if err != nil {
			m.remark("Not read: ConfigMap %s in namespace %s: %v", info.Name, info.Namespace, err)
			continue
		}
		runs, err := m.confine(ctx, &reloader, info.Data["deploymentInfo"])
		switch {
		case err != nil:
			return nil, all, err
		case runs:
			found = append(found, reloader)
		default:
			gone = append(gone, reloader)
		}
	}
	if len(found) == 0 {
		found = gone
	}
	return found, all, nil
}

// confine reads a Reloader's namespaces from its Deployment, because it does not publish them. It returns false if the
// Deployment is gone.
func (m migrationReader) confine(ctx context.Context, reloader *migrate.Reloader, published string) (bool, error) {
	var named struct{ Namespace, Name string }
	if err := json.Unmarshal([]byte(published), &named); err != nil || named.Name == "" {
		return true, nil //nolint:nilerr // Reloader does not have to know its Deployment.
	}
	var deployment appsv1.Deployment
	err := m.Client.Get(ctx, client.ObjectKey{Namespace: named.Namespace, Name: named.Name}, &deployment)
	switch {
	case apierrors.IsNotFound(err):
		return false, nil
	case apierrors.IsForbidden(err):
		m.remark("Not seen: the Deployment of Reloader in namespace %s, which may confine it to some namespaces.", named.Namespace)
		return true, nil
	case err != nil:
		return false, err
	}
	reloader.Only = m.deployed(&deployment).Only
	return true, nil
}

// deployedReloaders finds Reloaders by their Deployments.
func (m migrationReader) deployedReloaders(ctx context.Context) (found []migrate.Reloader, all bool, err error) {
	var list appsv1.DeploymentList
	if all, err = m.anywhere(ctx, &list); err != nil {
		return nil, all, err
	}
	for i := range list.Items {
		if migrate.IsReloader(&list.Items[i]) {
			found = append(found, m.deployed(&list.Items[i]))
		}
	}
	return found, all, nil
}

func (m migrationReader) deployed(deployment *appsv1.Deployment) migrate.Reloader {
	reloader, err := migrate.Running(deployment)
	if err != nil {
		m.remark("Not read: Deployment %s in namespace %s: %v", deployment.Name, deployment.Namespace, err)
	}
	return reloader
}

// anywhere lists objects in all namespaces. If that is forbidden, it lists the current namespace and returns false.
func (m migrationReader) anywhere(ctx context.Context, list client.ObjectList, options ...client.ListOption) (all bool, err error) {
	if err = m.Client.List(ctx, list, options...); !apierrors.IsForbidden(err) {
		return true, err
	}
	err = m.Client.List(ctx, list, append(options, client.InNamespace(m.Namespace))...)
	if apierrors.IsForbidden(err) {
		err = nil
	}
	return false, err
}
