package histories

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
)

// kickCluster is a simulated cluster in which KICK is installed. No manager runs at first.
type kickCluster struct {
	*cluster
	managers []*manager
	// random picks the order in which managers work on their queues, and the calls that fail.
	random *rand.Rand
	// reconciles counts the jobs of all managers at reconcilesAt, which is one point in virtual time.
	reconciles   int
	reconcilesAt time.Time
	// sourcesWebhook returns the handler that answers the plugin.
	sourcesWebhook func() admission.Handler

	// withoutSecrets is true while KICK is installed with followSecrets: false.
	withoutSecrets bool
	// restartLimit is how many workloads of the cluster may restart at the same time, zero for any number.
	restartLimit int
	// ttl and historyTTL are how long managers keep a request that has ended.
	ttl, historyTTL time.Duration
	// hasPDB is true if a PodDisruptionBudget selects all Pods.
	hasPDB bool

	callFaults

	// writes counts KICK's writes. events holds the reason of each of its events, and warnings those of the type Warning.
	writes           int
	events, warnings []string
}

// newKickCluster returns an empty cluster. The seed decides the order of the managers' work.
func newKickCluster(t reporter, seed uint64) *kickCluster {
	c := &kickCluster{
		random: rand.New(rand.NewPCG(seed, 0)),
		ttl:    3 * time.Hour, historyTTL: 270 * time.Minute, // Fixed histories let requests expire.
	}
	c.cluster = newCluster(t, watches{c})
	c.sourcesWebhook = sync.OnceValue(c.setUpSourcesWebhook)
	return c
}

// followSecrets upgrades KICK with another value of followSecrets.
func (c *kickCluster) followSecrets(follow bool) {
	for _, m := range slices.Clone(c.managers) {
		m.stop()
	}
	c.withoutSecrets = !follow
	c.logf("followSecrets is %t", follow)
	c.startManager(0, 0)
}

// Eventf implements events.EventRecorder.
func (c *kickCluster) Eventf(_, _ runtime.Object, kind, reason, _, note string, args ...any) {
	c.events = append(c.events, reason)
	if kind == corev1.EventTypeWarning {
		c.warnings = append(c.warnings, reason)
	}
	c.trace.printed(fmt.Sprintf(note, args...))
}

// records returns the ledger as the API server stores it.
func (c *kickCluster) records() facts.Records {
	return must(ledger.Read(quietCtx, c, kickNamespace, ""))
}

// expectLedgers ends the test unless the ledgers are of exactly these namespaces.
func (c *kickCluster) expectLedgers(namespaces ...string) {
	var found []string
	for _, object := range c.objects.all("KickLedger") {
		found = append(found, object.(*v1alpha1.KickLedger).SourceNamespace)
	}
	slices.Sort(found)
	if found = slices.Compact(found); !slices.Equal(found, namespaces) {
		c.fatalf("the ledgers are of %v, want %v", found, namespaces)
	}
}

// sourceKey returns KICK's name for a source of the model.
func sourceKey(name sourceref.Source) sources.Key {
	local, in := split(name.Name)
	return sources.Key{Namespace: in, Source: sourceref.Source{Kind: name.Kind, Name: local}}
}

// keyOf is the reverse of queueKey.
func keyOf(key workloads.Key) workloadKey { return workloadKey{key.Kind, key.Name} }

// queueKey returns KICK's name for a simulated workload.
func queueKey(k workloadKey) workloads.Key {
	return workloads.Key{Namespace: k.namespace(), Kind: k.kind, Name: k.name}
}
