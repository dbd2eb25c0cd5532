package apiserver

import (
	"context"
	"errors"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// ErrRestored means that etcd was restored from a backup. A watch then waits for a resourceVersion that lies in the future, and its cache
// stays as it is without any error.
var ErrRestored = errors.New("the resourceVersion of the API server has gone back")

// restoreCheckInterval is shorter than the time that a standby replica needs to become the leader.
const restoreCheckInterval = 5 * time.Second

// RestoreDetector notices a restore of etcd by the Lease of the leader election, which gets a new resourceVersion every few seconds.
type RestoreDetector struct {
	Live  client.Reader
	Lease client.ObjectKey

	lastVersion string
}

// Start implements manager.Runnable. It ends with ErrRestored after a restore.
func (d *RestoreDetector) Start(ctx context.Context) error {
	for ticks := time.Tick(restoreCheckInterval); ; {
		if err := d.Check(ctx); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
		}
	}
}

// Check reads the Lease once. A read that fails shows nothing.
func (d *RestoreDetector) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, restoreCheckInterval)
	defer cancel()
	lease := &coordinationv1.Lease{}
	if read := d.Live.Get(ctx, d.Lease, lease) == nil; !read {
		return nil
	}
	if sourcerecord.IsOlder(lease.ResourceVersion, d.lastVersion) {
		return ErrRestored
	}
	d.lastVersion = lease.ResourceVersion
	return nil
}

// NeedLeaderElection implements manager.LeaderElectionRunnable. A standby replica has caches too.
func (*RestoreDetector) NeedLeaderElection() bool { return false }
