package webhooks

import (
	"context"
	"strings"
	"time"

	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/lru"
	"k8s.io/utils/ptr"
	logf "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/report"
)

// A replica records a burst of denials, and then one denial a minute for each workload and one denial a second overall.
const (
	workloadBurst = 10
	overallBurst  = 200
	maxLimiters   = 1024
)

// denialRecorder records denied restarts as events and log lines. Events are sent in the background, so no response waits for them.
type denialRecorder struct {
	events    report.Events
	clock     Clock
	overall   *rate.Limiter
	workloads *lru.Cache
}

func newDenialRecorder(recorder events.EventRecorder, clock Clock) *denialRecorder {
	return &denialRecorder{
		events: report.Events{Recorder: recorder}, clock: clock,
		overall: rate.NewLimiter(1, overallBurst), workloads: lru.New(maxLimiters),
	}
}

func (r *denialRecorder) record(ctx context.Context, request admission.Request, message string) {
	var old metav1.PartialObjectMetadata
	if ptr.Deref(request.DryRun, false) || !r.allow(request) || json.Unmarshal(request.OldObject.Raw, &old) != nil {
		return
	}
	user := request.UserInfo.Username
	message = strings.ReplaceAll(message, "\n ", "")
	logf.FromContext(ctx).Info("restart refused", "workload", workloadKey(request).String(), "by", user, "refusal", message)
	r.events.RestartRefused(&corev1.ObjectReference{
		APIVersion: old.APIVersion, Kind: old.Kind, Namespace: request.Namespace, Name: request.Name, UID: old.UID,
	}, user, message)
}

// allow checks the workload's rate limit first, so that a loop on one workload does not use up the overall limit.
func (r *denialRecorder) allow(request admission.Request) bool {
	cached, _ := r.workloads.Get(workloadKey(request))
	limiter, known := cached.(*rate.Limiter)
	if !known { // Concurrent first denials may each add a limiter. The overall limit still applies to them.
		limiter = rate.NewLimiter(rate.Every(time.Minute), workloadBurst)
		r.workloads.Add(workloadKey(request), limiter)
	}
	return limiter.AllowN(r.clock.Now(), 1) && r.overall.AllowN(r.clock.Now(), 1)
}
