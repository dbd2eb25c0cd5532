package health

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// leaseDuration is controller-runtime's default, which the manager uses.
const leaseDuration = 15 * time.Second

// Leader is what the Lease of the leader election shows. The zero value stands for a Lease that does not exist.
type Leader struct {
	// Pod is the last leader, empty if it has stepped down.
	Pod string `json:"pod,omitempty"`
	// RenewedAt is the last write of the Lease.
	RenewedAt time.Time `json:"renewedAt,omitzero"`
}

// Absent reports whether there has been no leader for longer than a change of leader takes.
func (l Leader) Absent(now time.Time) bool { return now.Sub(l.RenewedAt) > leaseDuration }

// ReadLeader reads the Lease of the leader election.
func ReadLeader(ctx context.Context, reader client.Reader, kickNamespace string) (Leader, error) {
	lease, err := readLease(ctx, reader, kickNamespace, v1alpha1.LeaderLease)
	pod, _, _ := strings.Cut(ptr.Deref(lease.Spec.HolderIdentity, ""), "_")
	return Leader{Pod: pod, RenewedAt: renewedAt(lease)}, err
}

// ReadFailures reads the summary that the leader has published. It is empty without a leader.
func ReadFailures(ctx context.Context, reader client.Reader, kickNamespace string, now time.Time) (summary Summary, err error) {
	lease, err := readLease(ctx, reader, kickNamespace, failuresLease)
	if err != nil {
		return summary, err
	}
	if now.Sub(renewedAt(lease)) > summaryTTL {
		return silenceOfLeader(ctx, reader, kickNamespace, renewedAt(lease), now)
	}
	if err := json.Unmarshal([]byte(lease.Annotations[failuresAnnotation]), &summary); err != nil {
		return summary, fmt.Errorf("decode the annotation %s of the Lease %s: %w", failuresAnnotation, failuresLease, err)
	}
	return summary, nil
}

// silenceOfLeader reports a leader that publishes nothing. What keeps it from writing the Lease may keep it from all its work.
func silenceOfLeader(ctx context.Context, reader client.Reader, kickNamespace string, publishedAt, now time.Time) (Summary, error) {
	lease, err := readLease(ctx, reader, kickNamespace, v1alpha1.LeaderLease)
	leader := Leader{RenewedAt: renewedAt(lease)}
	acquired := lease.Spec.AcquireTime
	if err != nil || acquired == nil || leader.Absent(now) || leader.RenewedAt.Sub(acquired.Time) <= summaryTTL {
		return Summary{}, err
	}
	silence := Failure{
		Since:   timeutil.Latest(publishedAt, acquired.Time).UTC().Truncate(time.Second),
		Message: "KICK does not report whether it can do its work: it cannot write the Lease " + failuresLease + "; read the leader's log",
	}
	return Summary{Failures: []Failure{silence}}, nil
}

// readLease returns an empty Lease for one that does not exist.
func readLease(ctx context.Context, reader client.Reader, namespace, name string) (*coordinationv1.Lease, error) {
	lease := &coordinationv1.Lease{}
	if err := client.IgnoreNotFound(reader.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, lease)); err != nil {
		return lease, fmt.Errorf("read the Lease %s: %w", name, err)
	}
	return lease, nil
}

func renewedAt(lease *coordinationv1.Lease) time.Time {
	return ptr.Deref(lease.Spec.RenewTime, metav1.MicroTime{}).Time
}
