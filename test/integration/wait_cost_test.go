//go:build cluster

package integration

import (
	"fmt"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

var _ = Describe("After ten minutes at a closed window", func() {
	It("a wait makes few requests, also beside other restarts", longSpec, func(ctx SpecContext) {
		const measured = 3
		type pipeline struct {
			user    string
			process pluginProcess
		}
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", oldPassword)
		other := configMap(namespace, "other", "0")
		web := deployment(namespace, "web", envFromSecret("db"))
		busy := deployment(namespace, "busy", envFromConfigMap("other"))
		create(ctx, source, other, web, busy)
		waitForRollouts(ctx, web, busy)
		create(ctx, policyForLabel(namespace, "web"), policyForLabel(namespace, "busy"))
		closeWindow(ctx, web)
		barrier(ctx, namespace)
		editor := bindUserRole(ctx, namespace, "edith", "edit")
		state := "--state=" + filepath.Join(GinkgoT().TempDir(), "state.json")
		pluginOutput(ctx, append([]string{"scan", "-n", namespace, searchingFor(oldPassword), unrelatedConfigMaps, state}, editor...)...)
		nextSecond()
		rewrite(ctx, source, newPassword)
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)
		pipelines := []pipeline{
			{"edith", startPlugin(ctx, append([]string{"wait", "secret/db", expecting(newPassword), searchingFor(oldPassword), state}, editor...)...)},
			{"ci", startPlugin(ctx, append([]string{"wait", "secret/db", "--strict", "-n", namespace}, bindUserRole(ctx, namespace, "ci", "kick-restart")...)...)},
		}
		pass := func(minutes int, meanwhile func()) {
			for end := time.Now().Add(time.Duration(minutes) * time.Minute); time.Now().Before(end) && ctx.Err() == nil; nextSecond() {
				meanwhile()
			}
		}
		measure := func(name string, limit int, meanwhile func()) {
			mark := bed.Audit().Mark()
			pass(measured, meanwhile)
			for _, p := range pipelines {
				calls, err := bed.Audit().Count(testbed.AuditFilter{From: mark, User: p.user})
				Expect(err).NotTo(HaveOccurred())
				AddReportEntry(fmt.Sprintf("%s, %s: requests a minute", name, p.user), calls/measured)
				Expect(calls / measured).To(And(BeNumerically(">", 0), BeNumerically("<=", limit)))
			}
		}

		pass(10, func() {})
		measure("quiet", 40, func() {})
		measure("busy", 150, func() {
			rewrite(ctx, other, time.Now().String())
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, busy)
		})
		openWindow(ctx, web)
		reached := time.Now()
		for _, p := range pipelines {
			p.process.exits(ctx, 0)
			AddReportEntry(p.user+": from the goal to the exit", time.Since(reached).Round(time.Second).String())
		}
	}, NodeTimeout(25*time.Minute))
})
