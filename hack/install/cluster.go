package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // The auth providers of a kubeconfig, as in kubectl.
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// cluster is the cluster of the current context.
type cluster struct {
	context string
	// name is the name of the cluster in the kubeconfig. It stays when a user renames the context.
	name       string
	restConfig *rest.Config
}

// currentCluster needs a context. It never falls back to localhost or to the cluster of the Pod that it runs in.
func currentCluster() (cluster, error) {
	files := clientcmd.NewDefaultClientConfigLoadingRules()
	config, err := files.Load()
	if err != nil {
		return cluster{}, fmt.Errorf("read the kubeconfig: %w", err)
	}
	current := config.Contexts[config.CurrentContext]
	if current == nil {
		return cluster{}, errors.New("the kubeconfig has no current context: set KUBECONFIG, or run `kubectl config use-context NAME`. " +
			"`make demo` needs no cluster")
	}
	// An auth provider writes refreshed tokens back to the files.
	chosen := clientcmd.NewNonInteractiveClientConfig(*config, config.CurrentContext, &clientcmd.ConfigOverrides{}, files)
	access, err := chosen.ClientConfig()
	if err != nil {
		return cluster{}, fmt.Errorf("context %s of the kubeconfig: %w", config.CurrentContext, err)
	}
	access.Timeout = time.Minute
	return cluster{context: config.CurrentContext, name: current.Cluster, restConfig: access}, nil
}

// nodes returns none to a user who may not list them.
func (c cluster) nodes(ctx context.Context) ([]corev1.Node, error) {
	client, err := typedcorev1.NewForConfig(c.restConfig)
	if err != nil {
		return nil, fmt.Errorf("context %s of the kubeconfig: %w", c.context, err)
	}
	list, err := client.Nodes().List(ctx, metav1.ListOptions{})
	if apierrors.IsForbidden(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list the nodes of context %s: %w", c.context, err)
	}
	return list.Items, nil
}
