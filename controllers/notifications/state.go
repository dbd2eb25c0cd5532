package notifications

import (
	"maps"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/notify"
)

// maxCompletions limits the remembered completion events. A dropped event is still sent if the status of its request shows it.
const maxCompletions = 256

// states holds the in-memory state of each notification. Everything durable is stored on the requests.
type states struct {
	mu     sync.Mutex
	byName map[types.NamespacedName]*state
}

// of returns the state of a notification.
func (s *states) of(name types.NamespacedName) *state {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byName[name] == nil {
		s.byName[name] = &state{records: map[types.UID]cachedRecord{}, receiver: &receiver{}}
	}
	return s.byName[name]
}

// forget drops the state of a deleted notification.
func (s *states) forget(name types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byName, name)
}

// state is the in-memory state of one notification. Only its worker uses it, except for completions, which the watch appends to.
type state struct {
	// pendingCount is the number of unsent events that the metric includes.
	pendingCount int

	// The last read of the Secret, the problem that it found if any, the resulting address, and the version of the Secret that contained
	// this address.
	lastRead      secretRead
	configError   *statusResult
	address       address
	secretVersion string
	receiver      *receiver

	// failure describes the last attempt, empty if it succeeded.
	failure    string
	rejections notify.Rejections

	// lastTest is the result of the latest test message.
	lastTest *v1alpha1.NotificationTest

	records map[types.UID]cachedRecord

	mu          sync.Mutex
	completions []completion
}

// secretRead identifies a read by the generation of the notification and the version of the Secret.
type secretRead struct {
	generation int64
	version    string
}

// cachedRecord is a record that the informer cache may not show yet.
type cachedRecord struct {
	notify.Record
	written bool
}

// completion is the success or failure of a request, as the watch reported it.
type completion struct {
	request types.UID
	event   notify.Event
}

// addCompletion remembers a completion event, in case the request reopens before the message is sent.
func (s *state) addCompletion(request types.UID, event notify.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completions = append(s.completions, completion{request: request, event: event})
	s.completions = s.completions[max(0, len(s.completions)-maxCompletions):]
}

// completionsOf lists the remembered completion events of a request.
func (s *state) completionsOf(request types.UID) []notify.Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	var events []notify.Event
	for _, c := range s.completions {
		if c.request == request {
			events = append(events, c.event)
		}
	}
	return events
}

// removeCompletion drops a completion event that was sent or stored.
func (s *state) removeCompletion(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completions = slices.DeleteFunc(s.completions, func(c completion) bool { return c.event.ID == id })
}

// record returns the latest delivery record of a request.
func (s *state) record(request *v1alpha1.KickRequest, notification string) notify.Record {
	if cached, ok := s.records[request.UID]; ok {
		return cached.Record
	}
	return notify.RecordOf(request, notification)
}

// prune drops the records that the cache shows by now, and everything about deleted requests.
func (s *state) prune(requests map[types.UID]*v1alpha1.KickRequest, notification string) {
	maps.DeleteFunc(s.records, func(uid types.UID, cached cachedRecord) bool {
		request := requests[uid]
		if request == nil {
			return true
		}
		text, err := cached.Text()
		return err == nil && cached.written && request.Annotations[notify.AnnotationOf(notification)] == text
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completions = slices.DeleteFunc(s.completions, func(c completion) bool { return requests[c.request] == nil })
}
