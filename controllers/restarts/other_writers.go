package restarts

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// A former leader can still write a status that it has decided on old facts, and then stop. So the leader checks each version of a request
// that it has not written itself.

// otherWriterDelay keeps two replicas that both act as the leader, and disagree, from overwriting each other without a pause.
const otherWriterDelay = 5 * time.Second

// statusWrite is this replica's last write to the status of a request.
type statusWrite struct {
	// inFlight is true until the response arrives. The watch can show the write before that.
	inFlight bool
	// version is the resourceVersion that the write produced, empty if there was no write or it failed.
	version string
}

// writtenByOther reports whether a version of a request is somebody else's. During a write of its own, KICK leaves that to endStatusWrite.
func (c *Controller) writtenByOther(seen *v1alpha1.KickRequest) bool {
	own := c.state.get(keyOf(seen)).statusWrite
	if own.inFlight {
		return false
	}
	order, err := resourceversion.CompareResourceVersion(seen.ResourceVersion, own.version)
	return err != nil || order > 0
}

func (c *Controller) beginStatusWrite(key workload.Key) {
	c.state.update(key, func(state *workloadState) { state.statusWrite = statusWrite{inFlight: true} })
}

// failStatusWrite ends a write that has failed. The reconcile is retried, and then reads what others have written meanwhile.
func (c *Controller) failStatusWrite(key workload.Key) {
	c.state.update(key, func(state *workloadState) { state.statusWrite = statusWrite{} })
}

// endStatusWrite ends a successful write, and enqueues the workload if the watch has shown a later version meanwhile.
func (c *Controller) endStatusWrite(ctx context.Context, written *v1alpha1.KickRequest) {
	key := keyOf(written)
	c.state.update(key, func(state *workloadState) { state.statusWrite = statusWrite{version: written.ResourceVersion} })
	if latest, _ := c.latestRequest(ctx, key); latest != nil && newer(latest, written) {
		c.EnqueueWith(queue.Normal, otherWriterDelay, key)
	}
}
