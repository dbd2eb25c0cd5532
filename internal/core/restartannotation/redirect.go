// Package restartannotation carries a redirected restart from admission to the controller. The wish travels in the very write that asked for the
// restart, so the API server stores both or neither.
package restartannotation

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
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// RedirectKey holds a wish on a workload until KICK has taken it. On a request it holds the last wish that KICK took.
const RedirectKey = "kick.dev/redirected-restart"

// Redirect is a restart that admission took out of a write.
type Redirect struct {
	By string    `json:"by"`
	At time.Time `json:"at"`
	// Stamp is the value that the user wanted to write.
	Stamp string `json:"stamp"`
	// Signature proves that admission made the wish. Every editor of a workload can write the annotation.
	Signature []byte `json:"signature"`
}

// NewRedirect returns an unsigned wish that fits into a request.
func NewRedirect(by, stamp string, now time.Time) Redirect {
	return Redirect{By: fmt.Sprintf("%.512s", by), Stamp: fmt.Sprintf("%.512s", stamp), At: now.UTC().Truncate(time.Microsecond)}
}

// RedirectFrom reads the wish among annotations. It returns the zero wish if there is no readable one.
func RedirectFrom(annotations map[string]string) Redirect {
	var found Redirect
	if json.Unmarshal([]byte(annotations[RedirectKey]), &found) != nil {
		return Redirect{}
	}
	return found
}

// Sign returns the value of the annotation for one workload.
func (w Redirect) Sign(key []byte, workload types.UID) (string, error) {
	w.Signature = w.signature(key, workload)
	text, err := json.Marshal(w)
	return string(text), err
}

// Verify reports whether admission made the wish for this workload.
func (w Redirect) Verify(key []byte, workload types.UID) bool {
	return hmac.Equal(w.Signature, w.signature(key, workload))
}

// signature shares its key with the fingerprints. Their input begins with a zero byte, so no signature is a fingerprint.
func (w Redirect) signature(key []byte, workload types.UID) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(fmt.Appendf(nil, "wish %q %q %q %q", workload, w.By, w.Stamp, w.At.Format(time.RFC3339Nano)))
	return mac.Sum(nil)
}

// AcceptedBy reports whether the request has had this wish or a later one. An old wish can return: ReplicaSets copy the annotations of
// their Deployment, and kubectl rollout undo copies them back.
func (w Redirect) AcceptedBy(r *v1alpha1.KickRequest) bool {
	return !w.At.After(RedirectFrom(r.Annotations).At)
}

// Expired reports whether the wish may have outlived the request that took it.
func (w Redirect) Expired(now time.Time, requestTTL time.Duration) bool {
	return now.Sub(w.At) > requestTTL
}

// RepeatsLast reports whether the last wish of the request had the same stamp. Kubernetes restarts once for one value, too. A tool that
// keeps writing its value would otherwise restart the workload without end.
func (w Redirect) RepeatsLast(r *v1alpha1.KickRequest) bool {
	last := RedirectFrom(r.Annotations)
	return !last.At.IsZero() && last.Stamp == w.Stamp
}

// ManualRestart returns the restart by hand that the request holds after taking the wish. A later restart or a waiting override stays,
// because it serves this wish too.
func (w Redirect) ManualRestart(r *v1alpha1.KickRequest) *v1alpha1.ManualRestart {
	if current := r.Spec.Manual; current != nil && (current.RequestedAt.After(w.At) || current.Override && requeststatus.ManualRestartPending(r)) {
		return current
	}
	reason := "redirected by the restart webhook"
	switch current := r.Spec.Manual; {
	case current == nil || current.Reason == "" || !requeststatus.ManualRestartPending(r):
	case strings.HasPrefix(current.Reason, "redirected by the "): // Earlier versions wrote "the guard".
		reason = current.Reason
	default: // The history would lose the reason of the waiting restart.
		reason = fmt.Sprintf("%s; earlier request by %.200s: %.700s", reason, current.RequestedBy, current.Reason)
	}
	return &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(w.At), RequestedBy: w.By, Reason: reason}
}
