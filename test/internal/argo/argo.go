// Package argo builds Argo Rollouts for tests, and finds out what happened to their Pods. It asks the API server and its audit log,
// never KICK.
package argo

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// HashLabel is on the ReplicaSets of a Rollout and on their Pods.
const HashLabel = "rollouts-pod-template-hash"

// Fields is any part of a Rollout.
type Fields = map[string]any

// Rollout is an object of that kind.
type Rollout = unstructured.Unstructured

// Named is a Rollout that has only its name.
func Named(namespace, name string) *Rollout {
	r := &Rollout{}
	r.SetGroupVersionKind(v1alpha1.ArgoRollout.GroupVersion().WithKind(string(v1alpha1.ArgoRollout)))
	r.SetNamespace(namespace)
	r.SetName(name)
	return r
}

// Like is a Rollout with the name, the labels, the selector and the template of a Deployment. Its releases pause at 25 %.
func Like(d *appsv1.Deployment, replicas int64) *Rollout {
	r := canary(d, replicas)
	Spec(r)["selector"] = fieldsOf(d.Spec.Selector)
	Spec(r)["template"] = fieldsOf(&d.Spec.Template)
	return r
}

// Referring is such a Rollout that takes its selector and its template from the Deployment, by workloadRef.
func Referring(d *appsv1.Deployment, replicas int64) *Rollout {
	r := canary(d, replicas)
	Spec(r)["workloadRef"] = Fields{"apiVersion": "apps/v1", "kind": "Deployment", "name": d.Name}
	return r
}

func canary(d *appsv1.Deployment, replicas int64) *Rollout {
	r := Named(d.Namespace, d.Name)
	r.SetLabels(d.Labels)
	steps := []any{Fields{"setWeight": int64(25)}, Fields{"pause": Fields{}}}
	r.Object["spec"] = Fields{"replicas": replicas, "strategy": Fields{"canary": Fields{"steps": steps}}}
	return r
}

func fieldsOf(part any) Fields {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(part)
	if err != nil {
		panic(err) // Every type of Kubernetes converts.
	}
	return fields
}

// Spec is the spec of a Rollout itself, not a copy.
func Spec(r *Rollout) Fields { return r.Object["spec"].(Fields) }

// Field is the value at a path, or nil.
func Field(r *Rollout, path ...string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(r.Object, path...)
	return value
}

// ReplicaSets lists those that a Rollout or a Deployment controls.
func ReplicaSets(ctx context.Context, c client.Reader, owner client.Object) ([]appsv1.ReplicaSet, error) {
	var sets appsv1.ReplicaSetList
	if err := c.List(ctx, &sets, client.InNamespace(owner.GetNamespace())); err != nil {
		return nil, fmt.Errorf("list ReplicaSets: %w", err)
	}
	return slices.DeleteFunc(sets.Items, func(set appsv1.ReplicaSet) bool { return !metav1.IsControlledBy(&set, owner) }), nil
}

// Pods lists the Pods of those ReplicaSets by name, with the terminating ones.
func Pods(ctx context.Context, c client.Reader, owner client.Object) ([]corev1.Pod, error) {
	sets, err := ReplicaSets(ctx, c, owner)
	if err != nil {
		return nil, err
	}
	var pods corev1.PodList
	if err := c.List(ctx, &pods, client.InNamespace(owner.GetNamespace())); err != nil {
		return nil, fmt.Errorf("list Pods: %w", err)
	}
	return slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool {
		return !slices.ContainsFunc(sets, func(set appsv1.ReplicaSet) bool { return metav1.IsControlledBy(&pod, &set) })
	}), nil
}

// Serves reports whether a Pod is ready and stays.
func Serves(pod corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// Names are the names of Pods. A ReplicaSet uses no name twice.
func Names(pods []corev1.Pod) []string {
	names := []string{}
	for _, pod := range pods {
		names = append(names, pod.Name)
	}
	return names
}

// Evicted names the Pods that were evicted in a namespace, each as often as that happened.
func Evicted(log testbed.AuditLog, namespace string) ([]string, error) {
	events, err := log.Events(testbed.AuditFilter{Namespace: namespace, Subresource: "eviction", Match: succeeded})
	names := []string{}
	for _, event := range events {
		names = append(names, event.Name)
	}
	return names, err
}

// Writes lists what a user has written to the workloads and Pods of a namespace, each as "verb resource/name".
func Writes(log testbed.AuditLog, namespace, user string) ([]string, error) {
	events, err := log.Events(testbed.AuditFilter{Namespace: namespace, User: user, Match: succeeded})
	writes := []string{}
	for _, e := range events {
		if slices.Contains([]string{"rollouts", "deployments", "replicasets", "pods"}, e.Resource) &&
			!slices.Contains([]string{"get", "list", "watch"}, e.Verb) {
			writes = append(writes, fmt.Sprintf("%s %s/%s", e.Verb, e.Resource, e.Name))
		}
	}
	return writes, err
}

func succeeded(e testbed.AuditEvent) bool { return e.Code < http.StatusMultipleChoices }
