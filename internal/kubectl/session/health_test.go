package session

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// healthPolls counts the first call of each poll.
type healthPolls struct {
	client.WithWatch
	count atomic.Int32
}

func (p *healthPolls) RESTMapper() meta.RESTMapper {
	p.count.Add(1)
	return meta.NewDefaultRESTMapper(nil)
}

func TestALongCommandAsksForKICKsHealthOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		polls := &healthPolls{}
		s := &Session{Cluster: &connection.Cluster{Client: polls}}
		defer s.ReportHealth(t.Context())()
		Sleep(t.Context(), 10*time.Minute)
		polls.count.Store(0)
		Sleep(t.Context(), 10*time.Minute)
		if got := polls.count.Load(); got != 10 {
			t.Errorf("%d polls in ten minutes", got)
		}
	})
}
