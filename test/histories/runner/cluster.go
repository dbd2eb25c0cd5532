package runner

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	sources "github.com/kick-dev/kick/internal/cluster/source"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// Cluster is a simulated cluster in which KICK is installed. No manager runs at first.
type Cluster struct {
	*simulator.Cluster
	Managers []*Manager
	// Random picks the order in which managers work on their queues, and the calls that fail.
	Random *rand.Rand
	// reconciles counts the jobs of all managers at reconcilesAt, which is one point in virtual time.
	reconciles   int
	reconcilesAt time.Time
	// sourcesWebhook returns the handler that answers the plugin.
	sourcesWebhook func() admission.Handler

	// withoutSecrets is true while KICK is installed with followSecrets: false.
	withoutSecrets bool
	// RestartLimit is how many workloads of the cluster may restart at the same time, zero for any number.
	RestartLimit int
	// TTL and HistoryTTL are how long managers keep a request that has ended.
	TTL, HistoryTTL time.Duration
	// HasPDB is true if a PodDisruptionBudget selects all Pods.
	HasPDB bool

	callFaults

	// CachedReads counts the single objects, mostly KickRequests, that the managers have read from their caches.
	CachedReads int
	// RevisionLists counts their lists of ReplicaSets and ControllerRevisions.
	RevisionLists int
	// EarlierVersionReads counts their reads of a source as it was before a write.
	EarlierVersionReads int
	// Writes counts KICK's writes. Events holds the reason of each of its events, and Warnings those of the type Warning.
	Writes           int
	Events, Warnings []string
}

// New returns an empty cluster. The seed decides the order of the managers' work.
func New(t simulator.Reporter, seed uint64) *Cluster {
	c := &Cluster{
		Random: rand.New(rand.NewPCG(seed, 0)),
		TTL:    3 * time.Hour, HistoryTTL: 270 * time.Minute, // Fixed histories let requests expire.
	}
	c.Cluster = simulator.New(t, watches{c})
	c.sourcesWebhook = sync.OnceValue(c.setUpSourcesWebhook)
	return c
}

// FollowSecrets upgrades KICK with another value of followSecrets.
func (c *Cluster) FollowSecrets(follow bool) {
	for _, m := range slices.Clone(c.Managers) {
		m.Stop()
	}
	c.withoutSecrets = !follow
	c.Logf("followSecrets is %t", follow)
	c.StartManager(0, 0)
}

// Eventf implements events.EventRecorder.
//
//nolint:revive // The interface has that many arguments.
func (c *Cluster) Eventf(_, _ runtime.Object, kind, reason, _, note string, args ...any) {
	c.Events = append(c.Events, reason)
	if kind == corev1.EventTypeWarning {
		c.Warnings = append(c.Warnings, reason)
	}
	c.Trace.Printed(fmt.Sprintf(note, args...))
}

// Records returns the ledger as the API server stores it.
func (c *Cluster) Records() facts.Records {
	return must.Value(ledger.Read(QuietContext, c, simulator.KickNamespace, ""))
}

// ExpectLedgers ends the test unless the ledgers are of exactly these namespaces.
func (c *Cluster) ExpectLedgers(namespaces ...string) {
	var found, names []string
	for _, object := range c.Objects.All("KickLedger") {
		names = append(names, object.GetName())
		found = append(found, object.(*v1alpha1.KickLedger).SourceNamespace)
	}
	slices.Sort(found)
	if found = slices.Compact(found); !slices.Equal(found, namespaces) {
		c.Fatalf("the ledgers are %v, want those of %v", names, namespaces)
	}
}

// SourceKey returns KICK's name for a source of the simulator.
func SourceKey(name sourceref.Source) sources.Key {
	local, in := simulator.Split(name.Name)
	return sources.Key{Namespace: in, Kind: name.Kind, Name: local}
}

// keyOf is the reverse of QueueKey.
func keyOf(key workloads.Key) simulator.WorkloadKey {
	return simulator.WorkloadKey{Kind: key.Kind, Name: key.Name}
}

// QueueKey returns KICK's name for a simulated workload.
func QueueKey(k simulator.WorkloadKey) workloads.Key {
	return workloads.Key{Namespace: k.Namespace(), Kind: k.Kind, Name: k.Name}
}
