package webhooks

import (
	"context"
	"fmt"
	"net/http"

	admissionv1 "k8s.io/api/admission/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

// Any Pod can reach the port of the webhooks, and can claim to be any user. Only a reader of an object knows its UID, so the webhooks
// tell and write nothing about an object without it. docs/security.md says what is left.

// hasUID reports whether a workload exists with this UID. The cache may lack one that was just created.
func hasUID(ctx context.Context, workloads *workload.Client, key workload.Key, uid types.UID) (bool, error) {
	if !workload.Known(key.Kind) {
		return false, nil
	}
	found, err := workloads.GetCached(ctx, key)
	if mayLag := found == nil || found.UID() != uid; err == nil && mayLag {
		found, err = workloads.GetLive(ctx, key)
	}
	return found != nil && found.UID() == uid, err
}

// ofStoredWorkload admits an update without a look at it, unless its workload is the stored one. The API server sends no other.
func ofStoredWorkload(workloads *workload.Client, next admission.Handler) admission.HandlerFunc {
	return func(ctx context.Context, request admission.Request) admission.Response {
		var old struct {
			Metadata struct {
				UID types.UID `json:"uid"`
			} `json:"metadata"`
		}
		key := workloadKey(request)
		if request.Operation != admissionv1.Update || !workload.Known(key.Kind) { // The handler reads nothing for these.
			return next.Handle(ctx, request)
		}
		if err := json.Unmarshal(request.OldObject.Raw, &old); err != nil {
			return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode the old object: %w", err))
		}
		switch stored, err := hasUID(ctx, workloads, key, old.Metadata.UID); {
		case err != nil:
			return admission.Errored(http.StatusInternalServerError, err)
		case !stored:
			return admission.Allowed("")
		default:
			return next.Handle(ctx, request)
		}
	}
}
