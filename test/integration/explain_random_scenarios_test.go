//go:build cluster

package integration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/test/testbed"
)

// scenario is a random workload with its sources, its policy and its steps. Scenarios are independent. Each has three stages: KICK acts,
// then the policy is suspended, then KICK is down.
type scenario struct {
	name, namespace string
	// description lists the random choices, for failure messages.
	description []string

	workload client.Object
	sources  []client.Object
	policy   *v1alpha1.KickPolicy
	// neighbour is a workload under the same policy whose long restart competes with the workload's restart, or nil.
	neighbour client.Object

	// unready keeps Pods not ready, onDelete leaves them in place, and rolling starts a rollout that never ends.
	unready, onDelete, rolling, paused bool
	// hasShortDeadline is true if the rollout deadline is one second, which a rollout may exceed on a busy machine.
	hasShortDeadline bool
	// acting is true if the policy is not suspended at first. restarts is true if KICK restarted the workload in that stage.
	acting, restarts bool

	suspendedSteps, downtimeSteps []step
	// edit changes the policy while KICK is down.
	edit func(*v1alpha1.KickPolicySpec)

	// These fields hold the state just before KICK returns.
	predicted explain.Report
	revisions int
	stamp     string
}

// step is one thing that happens.
type step struct {
	name string
	do   func(ctx context.Context)
}

func (s *scenario) String() string {
	return fmt.Sprintf("%s/%s %s (%s)", s.namespace, kubectlName(s.workload), s.name, strings.Join(s.description, "; "))
}

// generator makes a random scenario.
type generator struct {
	*rand.Rand
	*scenario
}

// randomScenario generates a scenario. The same numbers give the same scenario.
func randomScenario(numbers *rand.Rand, namespace, name string) *scenario {
	d := generator{numbers, &scenario{name: name, namespace: namespace, edit: func(*v1alpha1.KickPolicySpec) {}}}
	d.policy = policyForLabel(namespace, name)
	d.randomWorkload()
	d.randomSetup()
	d.randomSuspendedSteps()
	d.randomDowntimeSteps()
	d.randomPolicy()
	return d.scenario
}

// chance is true with the probability 1/of.
func (g generator) chance(of int) bool { return g.IntN(of) == 0 }

func (g generator) describe(format string, args ...any) {
	g.description = append(g.description, fmt.Sprintf(format, args...))
}

func pick[T any](d generator, from []T) T { return from[d.IntN(len(from))] }

// The ways of reading a Secret or a ConfigMap. An envOfKey reads one key, and the other ways read all keys.
var (
	secretRefKinds = map[string]func(string) templateOption{"env": envOfSecretKey, "envFrom": envFromSecret, "volume": secretVolume,
		"optional": optionalSecret}
	configMapRefKinds = map[string]func(string) templateOption{"env": envOfConfigMapKey, "envFrom": envFromConfigMap,
		"volume": func(name string) templateOption { return configMapVolume(name, "") }}
)

func (g generator) randomWorkload() {
	var uses []templateOption
	mounted := false
	for i := range 1 + g.IntN(3) {
		name := fmt.Sprintf("%s-%d", g.name, i)
		ways := secretRefKinds
		source := client.Object(secret(g.namespace, name, "1"))
		if g.chance(2) {
			ways = configMapRefKinds
			source = configMap(g.namespace, name, "1")
		}
		way := pick(g, []string{"env", "envFrom", "envFrom", "volume"})
		switch {
		case way == "volume" && mounted:
			way = "envFrom"
		case way == "envFrom" && ways["optional"] != nil && g.chance(4):
			way = "optional"
		case way == "env" && i > 0: // The first source has taken the only such variable.
			way = "envFrom"
		}
		mounted = mounted || way == "volume"
		uses = append(uses, ways[way](name))
		g.sources = append(g.sources, source)
		g.describe("reads %T by %s", source, way)
	}
	if g.chance(8) {
		uses = append(uses, optionalSecret(g.name+"-nowhere"))
		g.describe("and an optional Secret that does not exist")
	}
	g.unready = g.chance(8)
	if g.unready {
		uses = append(uses, unready)
		g.describe("whose new Pods are not ready")
	}
	switch count := int32(1 + g.IntN(2)); g.IntN(4) {
	case 0:
		w := statefulSet(g.namespace, g.name, uses...)
		w.Spec.Replicas = new(count)
		if g.onDelete = !g.unready && g.chance(3); g.onDelete {
			w.Spec.UpdateStrategy.Type = appsv1.OnDeleteStatefulSetStrategyType
		}
		g.workload = w
	case 1:
		w := daemonSet(g.namespace, g.name, uses...)
		if g.onDelete = !g.unready && g.chance(3); g.onDelete {
			w.Spec.UpdateStrategy.Type = appsv1.OnDeleteDaemonSetStrategyType
		}
		g.workload = w
	default:
		w := deployment(g.namespace, g.name, uses...)
		w.Spec.Replicas = new(count)
		g.workload = w
	}
	if g.onDelete {
		g.describe("OnDelete")
	}
}

// randomSetup generates the first stage.
func (g generator) randomSetup() {
	g.acting = g.chance(2)
	if g.acting {
		g.describe("managed before")
	}
	if g.restarts = g.acting && g.chance(2); g.restarts {
		g.describe("and restarted")
	}
	if g.restarts && !g.unready && !g.onDelete && g.chance(5) {
		g.neighbour = deployment(g.namespace, g.name+"-neighbour", envFromSecret(g.name+"-neighbour"), unready)
		g.policy.Spec.Discovery.WorkloadSelector = expression("app", "In", g.name, g.name+"-neighbour")
		g.describe("with a neighbour whose restart is under way")
	}
	g.policy.Spec.Suspend = !g.acting
}

// steps returns the steps that may be taken while the policy is suspended and while KICK is down. It leaves out steps that can have no
// effect.
func (g generator) steps() []step {
	s := g.scenario
	source := pick(g, g.sources)
	steps := []step{
		{"touched", func(ctx context.Context) { label(ctx, source, "touched", "yes") }},
		{"deleted and made again", func(ctx context.Context) { recreateSource(ctx, source) }},
		{"ignored", func(ctx context.Context) { label(ctx, source, "kick.dev/ignore", "true") }},
		{"deleted", func(ctx context.Context) { Expect(client.IgnoreNotFound(k8s.Delete(ctx, source))).To(Succeed()) }},
		{"without its key", func(ctx context.Context) { setKey(ctx, source, "key", nil) }},
		{"with another key", func(ctx context.Context) { setKey(ctx, source, "other", new("1")) }},
		{"Pods replaced", func(ctx context.Context) {
			nextSecond()
			deletePods(ctx, s.workload)
		}},
		{"request deleted", func(ctx context.Context) {
			Expect(client.IgnoreNotFound(k8s.Delete(ctx, requestFor(s.workload)))).To(Succeed())
		}},
		{"manual restart", func(ctx context.Context) { requestManualRestart(ctx, s.workload, false) }},
		{"manual restart, with override", func(ctx context.Context) { requestManualRestart(ctx, s.workload, true) }},
		{"rolled out", func(ctx context.Context) {
			editTemplate(ctx, s.workload, func(t *corev1.PodTemplateSpec) { t.Annotations = withKey(t.Annotations, "release", "2") })
		}},
		{"a source no longer read", func(ctx context.Context) {
			editTemplate(ctx, s.workload, func(t *corev1.PodTemplateSpec) {
				app(t).Env = nil
				app(t).EnvFrom = nil
			})
		}},
		{"scaled to zero", func(ctx context.Context) { scaleTo(ctx, s.workload, 0) }},
	}
	if kindOf(s.workload) == v1alpha1.Deployment && !s.paused {
		steps = append(steps, step{"paused", func(ctx context.Context) {
			change(ctx, s.workload, func(w client.Object) { w.(*appsv1.Deployment).Spec.Paused = true })
		}})
	}
	if !s.onDelete && !s.unready && !s.paused {
		steps = append(steps, step{"rolling out", func(ctx context.Context) {
			editTemplate(ctx, s.workload, func(t *corev1.PodTemplateSpec) { t.Labels[testbed.LabelNeverReady] = "true" })
		}})
	}
	return steps
}

// addStep picks a random step and records its effect on the workload.
func (g generator) addStep(when string, from []step) step {
	drawn := pick(g, from)
	g.describe("%s: %s", when, drawn.name)
	g.paused = g.paused || drawn.name == "paused"
	g.rolling = g.rolling || drawn.name == "rolling out"
	return drawn
}

func (g generator) changed(when string) step {
	source := pick(g, g.sources)
	value := fmt.Sprint(g.Int())
	g.describe("%s: changed", when)
	return step{"changed", func(ctx context.Context) { setKey(ctx, source, "key", &value) }}
}

func (g generator) randomSuspendedSteps() {
	const when = "watched"
	if !g.chance(5) {
		g.suspendedSteps = append(g.suspendedSteps, g.changed(when))
	}
	if g.chance(2) {
		g.suspendedSteps = append(g.suspendedSteps, g.addStep(when, g.steps()))
	}
}

func (g generator) randomDowntimeSteps() {
	const when = "away"
	if g.chance(8) {
		g.downtimeSteps = append(g.downtimeSteps, g.changed(when))
	}
	if g.chance(4) {
		s := g.scenario
		steps := append(g.steps(),
			step{"made anew", func(ctx context.Context) { recreate(ctx, s.workload) }},
			step{"policy deleted", func(ctx context.Context) { remove(ctx, s.policy.DeepCopy()) }},
			step{"restartedAt removed", func(ctx context.Context) {
				editTemplate(ctx, s.workload, func(t *corev1.PodTemplateSpec) { delete(t.Annotations, v1alpha1.RestartedAtAnnotation) })
			}},
			step{"restartedAt set by a user", func(ctx context.Context) {
				editTemplate(ctx, s.workload, func(t *corev1.PodTemplateSpec) {
					t.Annotations = withKey(t.Annotations, v1alpha1.RestartedAtAnnotation, time.Now().UTC().Format(time.RFC3339))
				})
			}},
			step{"made ready manually", func(ctx context.Context) { removePodLabel(ctx, testbed.LabelNeverReady, s.workload) }},
		)
		g.downtimeSteps = append(g.downtimeSteps, g.addStep(when, steps))
	}
}

// label sets a label of an object that may be gone.
func label(ctx context.Context, o client.Object, key, value string) {
	GinkgoHelper()
	editIfExists(ctx, o, func() { o.SetLabels(withKey(o.GetLabels(), key, value)) })
}

func withKey(in map[string]string, key, value string) map[string]string {
	if in == nil {
		in = map[string]string{}
	}
	in[key] = value
	return in
}

// setKey sets a key of a source that may be gone, or removes it.
func setKey(ctx context.Context, source client.Object, key string, value *string) {
	GinkgoHelper()
	editIfExists(ctx, source, func() {
		switch s := source.(type) {
		case *corev1.Secret:
			delete(s.Data, key)
			if value != nil {
				s.Data = withBytes(s.Data, key, *value)
			}
		case *corev1.ConfigMap:
			delete(s.Data, key)
			if value != nil {
				s.Data = withKey(s.Data, key, *value)
			}
		}
	})
}

func withBytes(in map[string][]byte, key, value string) map[string][]byte {
	if in == nil {
		in = map[string][]byte{}
	}
	in[key] = []byte(value)
	return in
}

// recreateSource deletes a source and makes one with the same content, unless it is gone.
func recreateSource(ctx context.Context, source client.Object) {
	GinkgoHelper()
	if k8s.Get(ctx, client.ObjectKeyFromObject(source), source) != nil {
		return
	}
	Expect(k8s.Delete(ctx, source)).To(Succeed())
	source.SetResourceVersion("")
	source.SetUID("")
	create(ctx, source)
}

// editIfExists edits an object, unless it is gone.
func editIfExists(ctx context.Context, o client.Object, edit func()) {
	GinkgoHelper()
	Eventually(func() error {
		if err := k8s.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return client.IgnoreNotFound(err)
		}
		edit()
		return k8s.Update(ctx, o)
	}).WithContext(ctx).Should(Succeed())
}

func editTemplate(ctx context.Context, w client.Object, edit func(*corev1.PodTemplateSpec)) {
	GinkgoHelper()
	change(ctx, w, func(w client.Object) { edit(templateOf(w)) })
}

// scaleTo sets the number of Pods, of a DaemonSet by way of the nodes it wants.
func scaleTo(ctx context.Context, w client.Object, count int32) {
	GinkgoHelper()
	change(ctx, w, func(w client.Object) {
		switch w := w.(type) {
		case *appsv1.Deployment:
			w.Spec.Replicas = &count
		case *appsv1.StatefulSet:
			w.Spec.Replicas = &count
		case *appsv1.DaemonSet:
			w.Spec.Template.Spec.NodeSelector = map[string]string{"no-node-has": "this"}
		}
	})
}

func requestFor(w client.Object) *v1alpha1.KickRequest { return manualRequest(w, "admin") }

// requestManualRestart asks for a restart, whether there is a request already or not.
func requestManualRestart(ctx context.Context, w client.Object, override bool) {
	GinkgoHelper()
	refresh(ctx, w)
	Eventually(func() error {
		asked := manualRequest(w, "admin")
		asked.Spec.Manual.Override = override
		found, err := requestOf(ctx, w)
		if err != nil {
			return k8s.Create(ctx, asked)
		}
		found.Spec.Manual = asked.Spec.Manual
		return k8s.Update(ctx, found)
	}).WithContext(ctx).Should(Succeed())
}

// recreate deletes a workload and creates another of the same name.
func recreate(ctx context.Context, w client.Object) {
	GinkgoHelper()
	refresh(ctx, w)
	Expect(k8s.Delete(ctx, w, client.PropagationPolicy(metav1.DeletePropagationForeground))).To(Succeed())
	Eventually(func() error { return k8s.Get(ctx, client.ObjectKeyFromObject(w), w.DeepCopyObject().(client.Object)) }).
		WithContext(ctx).ShouldNot(Succeed())
	Eventually(func() []corev1.Pod { return podsOf(ctx, w) }).WithContext(ctx).Should(BeEmpty())
	w.SetResourceVersion("")
	w.SetUID("")
	w.SetOwnerReferences(nil)
	create(ctx, w)
}
