package restarts

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// restartedOnce decodes a request as a watch does.
func restartedOnce(t *testing.T, n int) *v1alpha1.KickRequest {
	t.Helper()
	const (
		target = `"apiVersion": "apps/v1", "kind": "Deployment", "name": "web-%[1]d", "uid": "%036[1]d"`
		causes = `[{"kind": "Secret", "name": "db-%[1]d", "keys": ["password"], "changedAt": "2026-08-06T12:00:00.000000Z"}]`
		ended  = `"reason": "RolloutComplete", "message": "every Pod is up to date", "lastTransitionTime": "2026-08-06T12:01:00Z"`
		text   = `{"apiVersion": "kick.dev/v1alpha1", "kind": "KickRequest",
			"metadata": {"namespace": "shop", "name": "deployment-web-%[1]d", "uid": "%036[1]d", "resourceVersion": "%[1]d",
				"labels": {"app.kubernetes.io/managed-by": "kick"}, "ownerReferences": [{` + target + `}],
				"managedFields": [{"manager": "kick", "operation": "Update", "fieldsV1": {"f:status": {}}}]},
			"spec": {"targetRef": {` + target + `}},
			"status": {"phase": "Succeeded", "causes": ` + causes + `, "history": [{"sources": ` + causes + `}], "conditions": [
				{"type": "Ready", "status": "True", ` + ended + `}, {"type": "Reconciling", "status": "False", ` + ended + `},
				{"type": "Stalled", "status": "False", ` + ended + `}]}}`
	)
	decoded := &v1alpha1.KickRequest{}
	if err := json.Unmarshal(fmt.Appendf(nil, text, n), decoded); err != nil {
		t.Fatal(err)
	}
	return decoded
}

func slimmed(t *testing.T, object any) any {
	t.Helper()
	slim, err := SlimRequest(object)
	if err != nil {
		t.Fatal(err)
	}
	return slim
}

// KICK updates a request from the cached object, so the update would delete whatever else the cache drops.
func TestACachedRequestLacksOnlyItsManagedFields(t *testing.T) {
	received := restartedOnce(t, 1)
	received.Annotations = map[string]string{"example.com/note": "kept"}
	received.Finalizers = []string{"example.com/keep"}
	want := received.DeepCopy()
	want.ManagedFields = nil
	if diff := cmp.Diff(want, slimmed(t, slimmed(t, received))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// following returns a request that waits for a canary. Its message is longer than any text in intern's pool.
func following(t *testing.T, n int) *v1alpha1.KickRequest {
	t.Helper()
	message := func() string { return strings.Repeat("waiting for the canary; ", 20) }
	r := restartedOnce(t, n)
	r.Status.Gate = &v1alpha1.Gate{Reason: v1alpha1.ReasonAwaitingCanary, Message: message()}
	for i := range r.Status.Conditions {
		r.Status.Conditions[i].Message = message()
	}
	return r
}

func TestACachedRequestTakesLittleMemory(t *testing.T) {
	t.Run("after a restart", func(t *testing.T) { checkCachedSize(t, restartedOnce, 2000) })
	t.Run("behind a canary", func(t *testing.T) { checkCachedSize(t, following, 2200) })
}

func checkCachedSize(t *testing.T, received func(*testing.T, int) *v1alpha1.KickRequest, maxBytes int) {
	t.Helper()
	const requests = 5000
	live := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	cached := make([]any, requests)
	before := live()
	for n := range cached {
		cached[n] = slimmed(t, received(t, n))
	}
	if each := (live() - before) / requests; each > maxBytes {
		t.Errorf("a request takes %d bytes, want at most %d", each, maxBytes)
	}
	runtime.KeepAlive(cached)
}
