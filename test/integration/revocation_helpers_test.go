//go:build cluster

package integration

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

const (
	unrelatedConfigMaps = "--unrelated=configmap/*"
	// withState gives each user of a pipeline a state file of their own.
	withState = "--state=STATE"
)

// rotationPipeline runs each command twice, side by side: as an administrator, and as a user with the built-in role edit.
type rotationPipeline struct {
	namespace string
	oldValue  string
	users     []pipelineUser
}

type pipelineUser struct {
	flags     []string
	stateFile string
}

// newPipeline makes a namespace, and a pipeline for it.
func newPipeline(ctx context.Context) rotationPipeline {
	GinkgoHelper()
	namespace := newNamespace(ctx)
	dir := GinkgoT().TempDir()
	return rotationPipeline{namespace, oldPassword, []pipelineUser{
		{nil, filepath.Join(dir, "admin.json")},
		{bindUserRole(ctx, namespace, "edith", "edit"), filepath.Join(dir, "edith.json")},
	}}
}

func (p rotationPipeline) withOldValue(value string) rotationPipeline {
	p.oldValue = value
	return p
}

func searchingFor(value string) string { return "--old-value-file=" + valueFile(value) }

// adopt creates the Secret db with the old password, its Deployment web, further workloads, and a policy for them all.
func (p rotationPipeline) adopt(
	ctx context.Context, edit func(*v1alpha1.KickPolicySpec), others ...client.Object,
) (*corev1.Secret, *appsv1.Deployment) {
	GinkgoHelper()
	source := secret(p.namespace, "db", oldPassword)
	web := deployment(p.namespace, "web", envFromSecret("db"))
	adoptConsumers(ctx, edit, source, append(others, web)...)
	return source, web
}

func (p rotationPipeline) start(ctx context.Context, arguments ...string) (started pluginProcesses) {
	GinkgoHelper()
	for _, user := range p.users {
		own := slices.Concat(arguments, user.flags)
		if i := slices.Index(own, withState); i >= 0 {
			own[i] = "--state=" + user.stateFile
		}
		started = append(started, startPlugin(ctx, own...))
	}
	return started
}

// scan starts the search that precedes the change.
func (p rotationPipeline) scan(ctx context.Context, flags ...string) pluginProcesses {
	GinkgoHelper()
	return p.start(ctx, append([]string{"scan", "--namespaces", p.namespace, searchingFor(p.oldValue)}, flags...)...)
}

// wait starts the wait that precedes the revocation. With a state file, it takes the namespace from there.
func (p rotationPipeline) wait(ctx context.Context, flags ...string) pluginProcesses {
	GinkgoHelper()
	if !slices.Contains(flags, withState) {
		flags = append(flags, "--namespaces", p.namespace)
	}
	return p.start(ctx, append([]string{"wait", "secret/db", expecting(newPassword), searchingFor(p.oldValue)}, flags...)...)
}

// pluginProcesses are the same command of several users.
type pluginProcesses []pluginProcess

// print waits for the texts, and expects the commands to be running still.
func (all pluginProcesses) print(ctx context.Context, texts ...string) {
	GinkgoHelper()
	for _, process := range all {
		for _, text := range texts {
			process.prints(ctx, text)
		}
	}
}

// exit waits for the end of the commands, and returns their outputs. None may show a password.
func (all pluginProcesses) exit(ctx context.Context, code int) (outputs []string) {
	GinkgoHelper()
	for _, process := range all {
		GinkgoWriter.Println("$", strings.Join(process.Command.Args[1:], " "))
		outputs = append(outputs, process.exits(ctx, code))
		GinkgoWriter.Print(process.text())
	}
	Expect(outputs).NotTo(ContainElement(ContainSubstring("ssw0rd")))
	return outputs
}

// blockOn expects waits that print the texts and have no success. It interrupts them, so that no spec depends on a timeout.
func (all pluginProcesses) blockOn(ctx context.Context, texts ...string) []string {
	GinkgoHelper()
	all.print(ctx, texts...)
	for _, process := range all {
		process.Interrupt()
	}
	outputs := all.exit(ctx, 1)
	Expect(outputs).To(allMention("interrupted"))
	return outputs
}

// allMention matches outputs of which each has all the texts.
func allMention(texts ...string) OmegaMatcher {
	var matchers []OmegaMatcher
	for _, text := range texts {
		matchers = append(matchers, ContainSubstring(text))
	}
	return HaveEach(And(matchers...))
}

func noneMention(text string) OmegaMatcher { return HaveEach(Not(ContainSubstring(text))) }
