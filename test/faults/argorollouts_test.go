//go:build cluster

package faults

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/integration"
	"github.com/kick-dev/kick/test/internal/argo"
	"github.com/kick-dev/kick/test/internal/poll"
	"github.com/kick-dev/kick/test/testbed"
)

// withArgo reports whether this run has the real controller of Argo Rollouts.
func withArgo() bool { return os.Getenv("KICK_TEST_ARGO") != "" }

// argoRolloutReplicas is the fewest replicas that restart without downtime.
const argoRolloutReplicas = 2

func TestArgoKillAtEachWrite(t *testing.T) {
	if !withArgo() {
		t.Skip("`make test-rollouts` runs this test, with the controller of Argo Rollouts")
	}
	must(t, bed.StartArgoRollouts(t.Context()))
	permissions := metav1.ObjectMeta{Name: "kick-rollouts"}
	must(t, create(t.Context(), &rbacv1.ClusterRole{ObjectMeta: permissions, Rules: integration.ArgoRollouts.Rules}, &rbacv1.ClusterRoleBinding{
		ObjectMeta: permissions, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: permissions.Name},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: kickUser}},
	}))
	runMatrix(t, scenario{
		killsAtWrites: true, workloads: []string{"web"},
		prepare: adoptArgoRollout, trigger: changeSource, restarts: roundsOfEvictions, settled: argoRolloutSucceeded,
	})
}

func adoptArgoRollout(ctx context.Context, namespace string, round int) error {
	if round > 1 {
		return nil
	}
	d := deployment(namespace, "web", "db")
	// With Pods that are ready at once, the controller may rest for 30 seconds between two evictions.
	d.Spec.Template.Labels[testbed.LabelStartDelay] = "500ms"
	if err := create(ctx, secret(namespace, "db", "before"), argo.Like(d, argoRolloutReplicas)); err != nil {
		return err
	}
	if err := poll.Until(ctx, pollTimeout, func() error { return servesAfter(ctx, namespace, nil) }); err != nil {
		return err
	}
	policy := selectAllPolicy(namespace)
	policy.Spec.Discovery.Kinds = []v1alpha1.WorkloadKind{v1alpha1.ArgoRollout}
	if err := create(ctx, policy); err != nil {
		return err
	}
	return poll.Until(ctx, pollTimeout, func() error { return argoRolloutEnded(ctx, namespace, v1alpha1.PhaseNoLongerRequired) })
}

// roundsOfEvictions counts the restarts of a Rollout by its evictions. One eviction too many begins another round.
func roundsOfEvictions(_ context.Context, namespace, _ string) (int64, error) {
	evicted, err := argo.Evicted(bed.Audit(), namespace)
	return int64(len(evicted)+argoRolloutReplicas-1) / argoRolloutReplicas, err
}

// argoRolloutSucceeded returns an error unless the request has succeeded with every Pod replaced.
func argoRolloutSucceeded(ctx context.Context, namespace string) error {
	if err := argoRolloutEnded(ctx, namespace, v1alpha1.PhaseSucceeded); err != nil {
		return err
	}
	evicted, err := argo.Evicted(bed.Audit(), namespace)
	if err == nil && len(evicted)%argoRolloutReplicas != 0 {
		err = fmt.Errorf("the evicted Pods make no whole restart: %v", evicted)
	}
	return errors.Join(err, servesAfter(ctx, namespace, evicted))
}

// argoRolloutEnded returns an error unless the request has ended in a phase for the current content of the Secret.
func argoRolloutEnded(ctx context.Context, namespace string, phase v1alpha1.Phase) error {
	c := consumer{namespace: namespace, kind: v1alpha1.ArgoRollout, name: "web", sourceKind: v1alpha1.Secret, source: "db"}
	if err := c.delivered(ctx); err != nil {
		return err
	}
	_, err := c.covered(ctx, phase)
	return err
}

// servesAfter returns an error unless the Rollout has all its Pods, and each Pod is ready and is not one of the evicted Pods.
func servesAfter(ctx context.Context, namespace string, evicted []string) error {
	r := argo.Named(namespace, "web")
	if err := k8s.Get(ctx, client.ObjectKeyFromObject(r), r); err != nil {
		return err
	}
	pods, err := argo.Pods(ctx, k8s, r)
	if err != nil {
		return err
	}
	for _, pod := range pods {
		if !argo.Serves(pod) || slices.Contains(evicted, pod.Name) {
			return fmt.Errorf("pod %s/%s is evicted or not ready", namespace, pod.Name)
		}
	}
	if len(pods) != argoRolloutReplicas {
		return fmt.Errorf("the Rollout in %s has the Pods %v", namespace, argo.Names(pods))
	}
	return nil
}
