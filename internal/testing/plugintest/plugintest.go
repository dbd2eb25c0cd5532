// Package plugintest has the sessions, objects and failing clients that the tests of the kubectl plugin share.
package plugintest

import (
	"io"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// NewSession is a session in the namespace shop, with a fixed clock.
func NewSession(cluster client.WithWatch, now time.Time, out, stderr io.Writer) *session.Session {
	return &session.Session{
		Cluster: &connection.Cluster{
			Config: &rest.Config{Host: "https://127.0.0.1:1"}, Client: cluster,
			Clock:     servertime.New(testingclock.NewFakePassiveClock(now)),
			Namespace: "shop", KickNamespace: "kick-system",
		},
		Out: out, ErrOut: stderr,
	}
}

// ManagerDeployment is the Deployment of KICK.
func ManagerDeployment(arguments ...string) *appsv1.Deployment {
	deployment := &appsv1.Deployment{
		Namespace: "kick-system", Name: "kick", Labels: map[string]string{"helm.sh/chart": "kick-0.1.0"}}
	deployment.Spec.Template.Spec.Containers = []corev1.Container{{Args: arguments}}
	return deployment
}

// Request is the KickRequest of a Deployment in the namespace shop.
func Request(name string, phase v1alpha1.Phase) *v1alpha1.KickRequest {
	return &v1alpha1.KickRequest{
		Namespace: "shop", Name: "deployment-" + name, UID: types.UID(name), ResourceVersion: "7",
		Spec:   v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: name}},
		Status: v1alpha1.KickRequestStatus{Phase: phase},
	}
}
