package podwatch_test

import (
	"errors"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/metadata/fake"
	clienttesting "k8s.io/client-go/testing"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/kick-dev/kick/internal/cluster/podwatch"
)

func TestAForbiddenWatchCallsBackAfterTheRetryDelay(t *testing.T) {
	client := fake.NewSimpleMetadataClient(fake.NewTestScheme())
	client.PrependWatchReactor("pods", func(clienttesting.Action) (bool, watch.Interface, error) {
		return true, nil, errors.New("forbidden")
	})
	began := time.Now()
	clock := clocktesting.NewFakeClock(began)
	notified := make(chan time.Time)
	watcher := podwatch.NewWatcher(client, clock)
	for range 2 {
		watcher.Watch(t.Context(), types.NamespacedName{Namespace: "shop", Name: "web-a"}, "7", func() { notified <- clock.Now() })
		now := <-notified
		if !now.After(began) {
			t.Error("the callback ran without a delay")
		}
		began = now
	}
}
