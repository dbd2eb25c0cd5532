package runner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// PluginSession connects the kubectl plugin to the simulator, as a user who may read everything.
func (c *Cluster) PluginSession(out io.Writer) *session.Session {
	return c.PluginSessionAs(Role{}, out)
}

// Role says what a user of the plugin may not read. The zero value is an administrator.
type Role struct {
	// Editor is true for a user with the role edit, who may read nothing in KICK's namespace.
	Editor bool
	// WithoutSecrets is true for a user who may not read Secrets. Together with editor, that is the role kick-restart.
	WithoutSecrets bool
}

// PluginSessionAs connects the kubectl plugin as a user with some role.
func (c *Cluster) PluginSessionAs(user Role, out io.Writer) *session.Session {
	return &session.Session{
		Cluster: &connection.Cluster{
			Config: &rest.Config{Host: "model.invalid", Transport: noFurtherAPIs{}, QPS: -1},
			Client: pluginClient{c: c, Role: user}, Namespace: simulator.Namespace, KickNamespace: simulator.KickNamespace,
			Clock: servertime.New(virtualClock{now: func() time.Time { return c.Now }}),
		},
		Out: out, ErrOut: out,
	}
}

// noFurtherAPIs answers the plugin's discovery of Flux and Argo CD, so that no request leaves the process.
type noFurtherAPIs struct{}

func (noFurtherAPIs) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
}

// GroupVersionKindFor fails, so that a wait opens no watch.
func (pluginClient) GroupVersionKindFor(runtime.Object) (schema.GroupVersionKind, error) {
	return schema.GroupVersionKind{}, errors.New("the simulated cluster has no watches for the plugin")
}

// pluginClient serves the reads of the plugin. Unlike the manager, the plugin reads metadata, and lists Pods without a selector. Any write
// panics, except for the question to the webhook.
type pluginClient struct {
	client.WithWatch
	c *Cluster
	Role
	// afterPodList lets the cluster go on in the middle of a scan. It may be nil.
	afterPodList func()
}

// Scheme lets the plugin serve many reads from one list.
func (pluginClient) Scheme() *runtime.Scheme { return scheme }

// RESTMapper knows no kind, so the plugin does not ask for the Leases, which the simulator leaves out.
func (pluginClient) RESTMapper() meta.RESTMapper { return meta.NewDefaultRESTMapper(nil) }

func (p pluginClient) mayNotRead(kind, in string) bool {
	if in == simulator.KickNamespace {
		return p.Editor
	}
	return p.WithoutSecrets && kind == "Secret"
}

func (p pluginClient) Get(ctx context.Context, key client.ObjectKey, target client.Object, _ ...client.GetOption) error {
	if p.mayNotRead(simulator.KindOf(target), key.Namespace) {
		return simulator.ErrForbidden
	}
	if _, wantsMetadata := target.(*metav1.PartialObjectMetadata); !wantsMetadata {
		return p.c.Get(ctx, key, target)
	}
	object := p.c.Objects[simulator.AddressIn(simulator.KindOf(target), key)]
	if object == nil {
		return simulator.NotFound(key.Name)
	}
	simulator.CopyInto(target, metadataOf(object))
	return nil
}

func (p pluginClient) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	wanted := (&client.ListOptions{}).ApplyOptions(options)
	kind := simulator.KindOf(list)
	var items []runtime.Object
	switch _, wantsMetadata := list.(*metav1.PartialObjectMetadataList); {
	case p.mayNotRead(kind, wanted.Namespace):
		return simulator.ErrForbidden
	case kind == "Deployment" && wanted.Namespace == simulator.KickNamespace:
		items = append(items, p.c.kickDeployment())
	case wantsMetadata:
		for _, object := range p.c.AllIn(kind, wanted.Namespace) {
			if simulator.Selects(wanted, object) {
				items = append(items, metadataOf(object))
			}
		}
	case kind == "Secret", kind == "ConfigMap":
		return p.c.Objects.List(ctx, list, options...)
	case wanted.LabelSelector == nil && slices.Contains([]string{"Pod", "ReplicaSet", "ControllerRevision"}, kind):
		for _, object := range p.c.AllIn(kind, wanted.Namespace) {
			items = append(items, object)
		}
		if kind == "Pod" && p.afterPodList != nil {
			p.afterPodList()
		}
	default:
		return p.c.List(ctx, list, options...)
	}
	return meta.SetList(list, items)
}

func metadataOf(object client.Object) *metav1.PartialObjectMetadata {
	metadata := meta.AsPartialObjectMetadata(object).DeepCopy()
	metadata.Kind = simulator.KindOf(object)
	return metadata
}

// kickDeployment is the Deployment of KICK. It is ready while a manager runs.
func (c *Cluster) kickDeployment() *appsv1.Deployment {
	d := &appsv1.Deployment{
		Namespace: simulator.KickNamespace, Name: "kick", Labels: map[string]string{"helm.sh/chart": "kick-1"}}
	d.Spec.Template.Spec.Containers = []corev1.Container{{Args: []string{fmt.Sprint("--follow-secrets=", !c.withoutSecrets)}}}
	if len(c.Managers) > 0 {
		d.Status.ReadyReplicas = 1
		d.Status.Conditions = []appsv1.DeploymentCondition{
			{Type: appsv1.DeploymentAvailable, LastTransitionTime: simulator.InSeconds(c.Managers[0].startedAt)},
		}
	}
	return d
}
