//go:build cluster

package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/internal/poll"
)

// acted reports which change in some fleets has not been acted on, if there is one.
func acted(ctx context.Context, fleets []*fleet) error {
	for _, f := range fleets {
		if err := f.acted(ctx); err != nil {
			return err
		}
	}
	return nil
}

// permissionFixture is a manager with workloads that show whether it works.
type permissionFixture struct {
	m      *Manager
	fleets []*fleet
}

// newPermissionFixture waits until a manager has adopted workloads of every kind and every owner.
func newPermissionFixture(t *testing.T, m *Manager) *permissionFixture {
	t.Helper()
	must(t, m.Start())
	return &permissionFixture{m: m, fleets: []*fleet{newMixedFleet(t, newNamespace(t)), newArgoCDFleet(t), newFluxFleet(t)}}
}

// change gives every source a new value.
func (w *permissionFixture) change(t *testing.T) {
	t.Helper()
	for _, f := range w.fleets {
		f.change(t, f.names...)
	}
}

// check waits until each change has caused exactly one restart, by any manager process.
func (w *permissionFixture) check(t *testing.T) {
	t.Helper()
	eventually(t, func() error {
		_ = w.m.Start() // as a kubelet does
		return acted(t.Context(), w.fleets)
	})
	for _, f := range w.fleets {
		f.check(t)
	}
}

// Without a permission, KICK either works or names the missing permission. It catches up when the permission returns.
func TestAPermissionIsMissing(t *testing.T) {
	installGitOps(t)
	m := newReplica(t, "manager")
	w := newPermissionFixture(t, m)
	wide := permissionsIn(t, kickUser, &rbacv1.ClusterRole{Name: roleName})
	own := permissionsIn(t, kickUser, &rbacv1.Role{Namespace: ownNamespace, Name: roleName})
	// The Role repeats some permissions for installations with a smaller ClusterRole. Removing those from the Role has no effect.
	all := slices.Concat(wide, slices.DeleteFunc(own, func(r permission) bool { return slices.ContainsFunc(wide, r.within) }))
	var unused []string
	rounds := 0
	for i, missing := range all {
		if !sampled(i, 6) {
			continue
		}
		rounds++
		passed := t.Run(missing.String(), func(t *testing.T) {
			m.Stop()
			restore := missing.revoke(t)
			w.change(t)
			since := bed.Audit().Mark()
			log := m.LogSize()
			must(t, m.Start())
			if !missing.waitUntilDoneOrReported(t, m, since, log, w.fleets...) {
				unused = append(unused, missing.String())
			}
			restore()
			w.check(t)
		})
		if !passed || rounds%maxRounds == 0 { // Leftovers of a failed subtest must not disturb the other subtests.
			m.Kill()
			w = newPermissionFixture(t, m)
		}
	}
	t.Logf("revoked permissions of %d; nothing needed these meanwhile: %s", len(all), strings.Join(unused, ", "))
}

// namespacedAccount is an account that has the manager's permissions in some namespaces only, as with the chart's watchNamespaces.
const namespacedAccount = "kick-narrow"

// grantInNamespace gives the account the ClusterRole's permissions in one namespace.
func grantInNamespace(t *testing.T, namespace string) *rbacv1.Role {
	t.Helper()
	wide := &rbacv1.ClusterRole{Name: roleName}
	must(t, k8s.Get(t.Context(), client.ObjectKeyFromObject(wide), wide))
	meta := metav1.ObjectMeta{Namespace: namespace, Name: namespacedAccount}
	role := &rbacv1.Role{ObjectMeta: meta, Rules: wide.Rules}
	must(t, create(t.Context(), role, binding(meta, namespacedAccount)))
	return role
}

// namespacedCredentials returns a token of the account. The first call creates the account, with its permissions in KICK's namespace.
func namespacedCredentials(t *testing.T) string {
	t.Helper()
	account := &corev1.ServiceAccount{ObjectMeta: named(ownNamespace, namespacedAccount)}
	if k8s.Get(t.Context(), client.ObjectKeyFromObject(account), account) != nil {
		must(t, create(t.Context(), account, binding(named(ownNamespace, "kick-narrow-own"), roleName)))
		grantInNamespace(t, ownNamespace)
	}
	credentials, err := tokenOf(t.Context(), account)
	must(t, err)
	return credentials
}

// binding lets the account have a Role.
func binding(meta metav1.ObjectMeta, role string) *rbacv1.RoleBinding {
	return &rbacv1.RoleBinding{
		ObjectMeta: meta, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: role},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: ownNamespace, Name: namespacedAccount}},
	}
}

// namespacedFixture is a manager that watches some namespaces. A test can revoke permissions in all of them except one.
type namespacedFixture struct {
	m *Manager
	// roles grant the manager's permissions in the namespaces that lose permissions.
	roles     []*rbacv1.Role
	forbidden []*fleet
	others    *fleet
}

// parallelRevocations is the number of namespaces in which a permission is revoked at the same time.
const parallelRevocations = 4

// newNamespacedFixture starts such a manager and waits until it has adopted the workloads.
func newNamespacedFixture(t *testing.T, credentials, name string) *namespacedFixture {
	t.Helper()
	w := &namespacedFixture{}
	var watched []string
	for range parallelRevocations + 1 {
		namespace := newNamespace(t)
		w.roles = append(w.roles, grantInNamespace(t, namespace))
		watched = append(watched, namespace)
	}
	w.m = newReplicaAs(t, credentials, name, "--leader-elect=false", "--metrics-auth=false",
		"--watch-namespaces="+strings.Join(watched, ","))
	for _, namespace := range watched[:parallelRevocations] {
		w.forbidden = append(w.forbidden, newMixedFleet(t, namespace))
	}
	w.others = newMixedFleet(t, watched[parallelRevocations])
	return w
}

// KICK reports a permission that it loses in one namespace, and goes on in the other namespaces. It catches up without a restart when the
// permission returns. The test revokes several permissions at once, each in another namespace.
func TestAPermissionIsRevokedInOneNamespace(t *testing.T) {
	credentials := namespacedCredentials(t)
	w := newNamespacedFixture(t, credentials, "manager")
	user := "system:serviceaccount:" + ownNamespace + ":" + namespacedAccount
	var todo []int
	count := len(permissionsIn(t, user, w.roles[0]))
	for i := range count {
		if sampled(i, 6) {
			todo = append(todo, i)
		}
	}
	var unused []string
	for some := range slices.Chunk(todo, parallelRevocations) {
		var missing []permission
		var names []string
		for i, one := range some {
			missing = append(missing, permissionsIn(t, user, w.roles[i])[one])
			names = append(names, missing[i].String())
		}
		passed := t.Run(strings.Join(names, ", "), func(t *testing.T) {
			unused = append(unused, w.revokeAndRestore(t, missing)...)
		})
		if !passed { // Leftovers of this subtest must not disturb the other subtests.
			w.m.Kill()
			w = newNamespacedFixture(t, credentials, fmt.Sprint("manager-", some[0]))
		}
	}
	t.Logf("revoked permissions of %d; nothing needed these meanwhile: %s", count, strings.Join(unused, ", "))
}

// revokeAndRestore revokes one permission in each namespace, and restores them all. It returns the permissions that KICK did not use
// meanwhile.
func (w *namespacedFixture) revokeAndRestore(t *testing.T, missing []permission) (unused []string) {
	t.Helper()
	var restore []func()
	for _, r := range missing {
		restore = append(restore, r.revoke(t))
	}
	since := bed.Audit().Mark()
	log := w.m.LogSize()
	w.m.Proxy.CutWatches()
	forbiddenFleets := w.forbidden[:len(missing)]
	for _, f := range append(slices.Clone(forbiddenFleets), w.others) {
		f.change(t, f.names...)
	}
	w.others.check(t)
	for i, r := range missing {
		if !r.waitUntilDoneOrReported(t, w.m, since, log, forbiddenFleets[i]) {
			unused = append(unused, r.String())
		}
	}
	for _, back := range restore {
		back()
	}
	for _, f := range append(slices.Clone(forbiddenFleets), w.others) {
		f.check(t)
	}
	if strings.Count(w.m.Logged(0), starting) != 1 {
		t.Error("the manager gave up")
	}
	return unused
}

// The manager logs starting once per process.
const starting = `"msg":"starting"`

// A manager that starts without read permissions names them and stays unready. It begins to work when it gets the permissions.
func TestPermissionsAreMissingFromTheStart(t *testing.T) {
	m := newReplica(t, "manager")
	f := newMixedFleet(t, newNamespace(t))
	m.Stop()
	role := &rbacv1.ClusterRole{Name: roleName}
	whole := permissionsIn(t, kickUser, role)
	rules := role.DeepCopy().Rules
	t.Cleanup(func() { revokeListAndWatch(t, role, rules, whole) })

	revokeListAndWatch(t, role, rules, whole, "deployments", "secrets", "kickpolicies")
	f.change(t, f.names...)
	log := m.LogSize()
	must(t, m.Start())
	waitForForbiddenLog(t, m, log, whole, "deployments")
	// The others are asked for once the workloads are known.
	revokeListAndWatch(t, role, rules, whole, "secrets", "kickpolicies")
	waitForForbiddenLog(t, m, log, whole, "secrets", "kickpolicies")
	began := time.Now()
	eventually(t, func() error { // Controllers usually end the process when they have not begun after two minutes.
		if left := shortOrFull(5*time.Second, 130*time.Second) - time.Since(began); left > 0 {
			return fmt.Errorf("the permissions are to be missing for another %s", left)
		}
		return nil
	})
	revokeListAndWatch(t, role, rules, whole)
	f.check(t)
	ready(t, m)
	if got := strings.Count(m.Logged(log), starting); got != 1 || !m.Running() {
		t.Errorf("the manager was started once, and %d processes of it say so", got)
	}
}

// revokeListAndWatch removes list and watch on some resources from a role's rules, and waits until the API server enforces that.
func revokeListAndWatch(t *testing.T, role *rbacv1.ClusterRole, rules []rbacv1.PolicyRule, whole []permission, resources ...string) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	reading := func(resource, verb string) bool {
		isListOrWatch := verb == "list" || verb == "watch"
		return slices.Contains(resources, resource) && isListOrWatch
	}
	must(t, poll.Until(ctx, pollTimeout, func() error {
		if err := k8s.Get(ctx, client.ObjectKeyFromObject(role), role); err != nil {
			return err
		}
		role.Rules = rulesWithout(rules, func(_ int, _, resource, verb string) bool { return reading(resource, verb) })
		return k8s.Update(ctx, role)
	}))
	for _, r := range whole {
		must(t, poll.Until(ctx, pollTimeout, func() error { return r.checkAllowed(ctx, !reading(r.resource, r.verb)) }))
	}
}

// waitForForbiddenLog waits until the manager logs that it may not list the resources, and is unready.
func waitForForbiddenLog(t *testing.T, m *Manager, log int64, whole []permission, resources ...string) {
	t.Helper()
	for _, r := range whole {
		if r.verb != "list" || !slices.Contains(resources, r.resource) {
			continue
		}
		eventually(t, func() error {
			if !r.namedIn(m.Logged(log)) {
				return fmt.Errorf("the log does not report the missing permission: %s", r)
			}
			return nil
		})
	}
	eventually(t, func() error {
		if m.Ready(t.Context()) == nil {
			return errors.New("the manager is ready and cannot read")
		}
		return nil
	})
}
