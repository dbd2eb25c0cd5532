// Package restartannotation reads, writes and signs the annotations that KICK keeps on a workload: a restart that the webhook has
// redirected, and the values of restartedAt that KICK has overwritten or redirected.
package restartannotation

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// RedirectKey (Annotation): with `guard: Redirect`, records a redirected restart.
// On: Workload, KickRequest.
// Set by: KICK.
const RedirectKey = "kick.dev/redirected-restart"

// Redirect is a direct restart that the webhook removed from an update, and that the controller turns into a manual restart. The
// annotation is part of the update that asked for the restart, so the API server stores both or neither.
type Redirect struct {
	By string    `json:"by"`
	At time.Time `json:"at"`
	// Stamp is the value that the user wanted to write.
	Stamp string `json:"stamp"`
	// Signature proves that the webhook made the redirect. Anyone who may edit a workload can write the annotation.
	Signature []byte `json:"signature"`
}

// NewRedirect returns an unsigned redirect whose fields are short enough for a request.
func NewRedirect(by, stamp string, now time.Time) Redirect {
	return Redirect{By: fmt.Sprintf("%.512s", by), Stamp: fmt.Sprintf("%.512s", stamp), At: now.UTC().Truncate(time.Microsecond)}
}

// RedirectFrom reads the redirect from annotations. It returns the zero value if the annotation is missing or does not parse.
func RedirectFrom(annotations map[string]string) Redirect {
	var found Redirect
	if json.Unmarshal([]byte(annotations[RedirectKey]), &found) != nil {
		return Redirect{}
	}
	return found
}

// Sign returns the value of the annotation for one workload.
func (r Redirect) Sign(key []byte, workload types.UID) (string, error) {
	r.Signature = r.signature(key, workload)
	text, err := json.Marshal(r)
	return string(text), err
}

// Verify reports whether the webhook made the redirect for this workload.
func (r Redirect) Verify(key []byte, workload types.UID) bool {
	return hmac.Equal(r.Signature, r.signature(key, workload))
}

// signature shares its key with the fingerprints. The input of a fingerprint begins with a zero byte, so no signature is a fingerprint.
func (r Redirect) signature(key []byte, workload types.UID) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(fmt.Appendf(nil, "wish %q %q %q %q", workload, r.By, r.Stamp, r.At.Format(time.RFC3339Nano)))
	return mac.Sum(nil)
}

// AcceptedBy reports whether the request has already accepted this redirect or a later redirect. An old redirect can reappear: ReplicaSets
// copy the annotations of their Deployment, and kubectl rollout undo copies them back.
func (r Redirect) AcceptedBy(request *v1alpha1.KickRequest) bool {
	return !r.At.After(RedirectFrom(request.Annotations).At)
}

// Expired reports whether the redirect is so old that the request that accepted it may have been deleted.
func (r Redirect) Expired(now time.Time, requestTTL time.Duration) bool {
	return now.Sub(r.At) > requestTTL
}

// RepeatsLast reports whether the last redirect of the request had the same stamp. Kubernetes also restarts only once for each value. A
// tool that keeps writing its value would otherwise restart the workload forever.
func (r Redirect) RepeatsLast(request *v1alpha1.KickRequest) bool {
	last := RedirectFrom(request.Annotations)
	return !last.At.IsZero() && last.Stamp == r.Stamp
}

// ManualRestart returns spec.manual of the request after it accepts the redirect. A later manual restart or a pending override is kept,
// because it also fulfills this redirect.
func (r Redirect) ManualRestart(request *v1alpha1.KickRequest) *v1alpha1.ManualRestart {
	current := request.Spec.Manual
	if current != nil {
		pendingOverride := current.Override && requeststatus.ManualRestartPending(request)
		if current.RequestedAt.After(r.At) || pendingOverride {
			return current
		}
	}
	reason := v1alpha1.RedirectedReason
	switch {
	case current == nil || current.Reason == "" || !requeststatus.ManualRestartPending(request):
	case current.Redirected():
		reason = current.Reason
	default: // The history would lose the reason of the waiting restart.
		reason = fmt.Sprintf("%s; earlier request by %.200s: %.700s", reason, current.RequestedBy, current.Reason)
	}
	return &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(r.At), RequestedBy: r.By, Reason: reason}
}
