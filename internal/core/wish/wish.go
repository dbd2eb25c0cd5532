// Package wish carries a redirected restart from admission to the controller. The wish travels in the very write that asked for the
// restart, so the API server stores both or neither.
package wish

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/history"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Annotation holds a wish on a workload until KICK has taken it. On a request it holds the last wish that KICK took.
const Annotation = "kick.dev/redirected-restart"

// Wish is a restart that admission took out of a write.
type Wish struct {
	By string    `json:"by"`
	At time.Time `json:"at"`
	// Stamp is the value that the user wanted to write.
	Stamp string `json:"stamp"`
	// Signature proves that admission made the wish. Every editor of a workload can write the annotation.
	Signature []byte `json:"signature"`
}

// New returns an unsigned wish that fits into a request.
func New(by, stamp string, now time.Time) Wish {
	return Wish{By: fmt.Sprintf("%.512s", by), Stamp: fmt.Sprintf("%.512s", stamp), At: now.UTC().Truncate(time.Microsecond)}
}

// In reads the wish among annotations. It returns the zero wish if there is no readable one.
func In(annotations map[string]string) Wish {
	var found Wish
	if json.Unmarshal([]byte(annotations[Annotation]), &found) != nil {
		return Wish{}
	}
	return found
}

// Sign returns the value of the annotation for one workload.
func (w Wish) Sign(key []byte, workload types.UID) (string, error) {
	w.Signature = w.signature(key, workload)
	text, err := json.Marshal(w)
	return string(text), err
}

// Genuine reports whether admission made the wish for this workload.
func (w Wish) Genuine(key []byte, workload types.UID) bool {
	return hmac.Equal(w.Signature, w.signature(key, workload))
}

// signature shares its key with the fingerprints. Their input begins with a zero byte, so no signature is a fingerprint.
func (w Wish) signature(key []byte, workload types.UID) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(fmt.Appendf(nil, "wish %q %q %q %q", workload, w.By, w.Stamp, w.At.Format(time.RFC3339Nano)))
	return mac.Sum(nil)
}

// TakenBy reports whether the request has had this wish or a later one. An old wish can return: ReplicaSets copy the annotations of
// their Deployment, and kubectl rollout undo copies them back.
func (w Wish) TakenBy(r *v1alpha1.KickRequest) bool { return !w.At.After(In(r.Annotations).At) }

// Expired reports whether the wish may have outlived the request that took it.
func (w Wish) Expired(now time.Time) bool { return now.Sub(w.At) > history.DefaultRequestTTL }

// Repeats reports whether the last wish of the request had the same stamp. Kubernetes restarts once for one value, too. A tool that
// keeps writing its value would otherwise restart the workload without end.
func (w Wish) Repeats(r *v1alpha1.KickRequest) bool {
	last := In(r.Annotations)
	return !last.At.IsZero() && last.Stamp == w.Stamp
}

// Manual returns the restart by hand that the request holds after taking the wish. A later restart or a waiting override stays,
// because it serves this wish too.
func (w Wish) Manual(r *v1alpha1.KickRequest) *v1alpha1.ManualRestart {
	if held := r.Spec.Manual; held != nil && (held.RequestedAt.After(w.At) || held.Override && stored.WishWaits(r)) {
		return held
	}
	reason := "redirected by the restart webhook"
	switch held := r.Spec.Manual; {
	case held == nil || held.Reason == "" || !stored.WishWaits(r):
	case strings.HasPrefix(held.Reason, "redirected by the "): // Earlier versions wrote "the guard".
		reason = held.Reason
	default: // The history would lose the reason of the waiting restart.
		reason = fmt.Sprintf("%s; earlier request by %.200s: %.700s", reason, held.RequestedBy, held.Reason)
	}
	return &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(w.At), RequestedBy: w.By, Reason: reason}
}
