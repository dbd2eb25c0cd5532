package histories

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
)

// newScene has 25 workloads with five sources each, in three namespaces. They are so old that none has a KickRequest. The scenario's own
// workload has many Pods, and has the canary api beside it.
func newScene(t *testing.T, pods int32) (s *scenario, canary *workload) {
	s = newEmptyScenario(t, 1)
	add := func(kind v1alpha1.WorkloadKind, name, in string, replicas int32) *workload {
		return s.c.create(workloadKey{kind, qualified(name, in)}, workloadSpec{replicas: replicas, id: templateID{layout: fiveSources}}, fastTiming)
	}
	for i, in := range []string{namespace, "billing", "search"} {
		s.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: in}})
		for _, source := range podLayouts[fiveSources].sources() {
			s.c.write(copyIn(in, source), map[string]string{passwordKey: contentMark + "-of-" + source.String()})
			s.c.advance(time.Minute)
		}
		for n := range []int{15, 4, 4}[i] {
			add(builtinKinds[n%len(builtinKinds)], fmt.Sprintf("service-%c", 'a'+n), in, 2)
		}
	}
	canary = add(v1alpha1.Deployment, "api", namespace, 2)
	s.w = add(v1alpha1.Deployment, "web", namespace, pods)
	s.c.advance(time.Hour)
	s.setScenePolicy(func(*v1alpha1.ClusterKickPolicySpec) {})
	s.startLeader()
	s.c.advance(48 * time.Hour)
	if requests := s.c.objects.all("KickRequest"); len(requests) > 0 {
		t.Fatalf("%d requests are left", len(requests))
	}
	return s, canary
}

func (s *scenario) setScenePolicy(edit func(*v1alpha1.ClusterKickPolicySpec)) {
	quiet := &v1alpha1.Duration{Duration: defaultQuiet}
	spec := v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}, Restart: v1alpha1.Restart{QuietPeriod: quiet, MaxQuiet: quiet}}
	edit(&spec)
	s.c.setClusterPolicy("all", spec)
	s.c.advance(time.Second)
}

var atNight = v1alpha1.Schedule{Windows: []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "0 2 * * *", Duration: "2h"}}}

// terminal runs the plugin as an administrator, or as a user with the role edit.
type terminal struct {
	c      *cluster
	editor bool
}

func (t terminal) session(out io.Writer) *session.Session {
	s := t.c.pluginSession(out)
	s.Client = pluginClient{c: t.c, editor: t.editor}
	return s
}

// run returns all that a command prints. The command must not wait.
func (t terminal) run(command string) string {
	var out strings.Builder
	open := func(*genericclioptions.ConfigFlags, string) (*connection.Cluster, error) {
		return t.session(&out).Cluster, nil
	}
	arguments := append(strings.Fields(command), "--kick-namespace="+kickNamespace)
	kubectl.RunWith(quietCtx, open, "test", genericiooptions.IOStreams{Out: &out, ErrOut: &out}, arguments)
	return out.String()
}

// waitCommand is one of the two forms of the command wait.
type waitCommand func(context.Context, *session.Session, wait.Options) error

func waitForDB(ctx context.Context, s *session.Session, options wait.Options) error {
	return wait.ForSource(ctx, s, scan.Query{In: connection.SingleNamespace(namespace), Source: db}, options)
}

func (w *workload) waitForIt(ctx context.Context, s *session.Session, options wait.Options) error {
	return wait.ForWorkloads(ctx, s, []workloads.Key{w.key.queueKey()}, connection.SingleNamespace(namespace), options)
}

// wait runs a strict wait at its own pace, and interrupts it after some time.
func (t terminal) wait(form waitCommand, limit time.Duration) (output string, pauses []time.Duration, err error) {
	ctx, interrupt := context.WithCancel(quietCtx)
	defer interrupt()
	var out strings.Builder
	began := t.c.now
	err = form(ctx, t.session(&out), wait.Options{StartedAt: began, Strict: true, Sleep: func(_ context.Context, pause time.Duration) bool {
		if t.c.now.Sub(began) >= limit {
			interrupt()
			return false
		}
		pauses = append(pauses, pause)
		t.c.advance(pause)
		return true
	}})
	return out.String(), pauses, err
}
