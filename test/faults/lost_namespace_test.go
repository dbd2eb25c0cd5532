//go:build cluster

package faults

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/cluster/ledger"
)

// One watched namespace has never existed, and another loses its RoleBinding. KICK works in the third, before and after a restart. It keeps
// its records of the lost namespace, and catches up there when the RoleBinding returns.
func TestALostNamespaceBlocksNoOther(t *testing.T) {
	const absent = "never-created"
	lost := newNamespace(t)
	other := newNamespace(t)
	grantInNamespace(t, other)
	permissions := permissionsIn(t, "system:serviceaccount:"+ownNamespace+":"+namespacedAccount, grantInNamespace(t, lost))
	m := newReplicaAs(t, namespacedCredentials(t), "manager", "--leader-elect=false", "--metrics-auth=false",
		"--watch-namespaces="+strings.Join([]string{absent, lost, other}, ","))
	blocked := newMixedFleet(t, lost)
	working := newMixedFleet(t, other)
	records := func() int {
		snapshot, err := ledger.Read(t.Context(), k8s, ownNamespace, lost)
		must(t, err)
		return snapshot.Size()
	}
	recorded := records()
	worksAndReports := func(cause string) {
		working.change(t, working.names...)
		working.check(t)
		waitForFailureIn(t, lost, cause)
		ready(t, m)
	}

	must(t, k8s.Delete(t.Context(), binding(named(lost, namespacedAccount), namespacedAccount)))
	eventually(t, func() error { return permissions[0].checkAllowed(t.Context(), false) })
	m.Proxy.CutWatches()
	worksAndReports("no watch of")

	m.Stop()
	blocked.change(t, blocked.names...)
	must(t, m.Start())
	worksAndReports("since it started")
	waitForFailureIn(t, absent, "since it started")
	if got := records(); got != recorded || got == 0 {
		t.Errorf("%d of %d records are left", got, recorded)
	}

	must(t, create(t.Context(), binding(named(lost, namespacedAccount), namespacedAccount)))
	blocked.check(t)
}

// waitForFailureIn waits until the leader publishes a failure that concerns just one namespace.
func waitForFailureIn(t *testing.T, namespace, cause string) {
	t.Helper()
	matches := func(f health.Failure) bool { return f.Namespace == namespace && strings.Contains(f.Message, cause) }
	eventually(t, func() error {
		summary, err := health.ReadFailures(t.Context(), k8s, ownNamespace, time.Now())
		if err == nil && !slices.ContainsFunc(summary.Failures, matches) {
			return fmt.Errorf("no failure in %s says %q: %v", namespace, cause, summary.Failures)
		}
		return err
	})
}
