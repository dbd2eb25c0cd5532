package notifications

import (
	"maps"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/notify"
)

// maxCompletions bounds the remembered ends of requests. A dropped end is still sent if the status of its request shows it.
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

// state is the memory of one notification. Only its worker uses it, except for seen, which the watch appends to.
type state struct {
	// pendingCount is the number of unsent events that the metric includes.
	pendingCount int

	// The last read of the Secret, its fault if any, the resulting address, and the version of the Secret that named this address.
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

// cachedRecord is a record that the cache may not show yet.
type cachedRecord struct {
	notify.Record
	written bool
}

// completion is an end that a request reported.
type completion struct {
	request types.UID
	event   notify.Event
}

// addCompletion remembers an end, in case the request reopens before the message is sent.
func (s *state) addCompletion(request types.UID, event notify.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completions = append(s.completions, completion{request: request, event: event})
	s.completions = s.completions[max(0, len(s.completions)-maxCompletions):]
}

// completionsOf lists the remembered ends of a request.
func (s *state) completionsOf(request types.UID) []notify.Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	var events []notify.Event
	for _, end := range s.completions {
		if end.request == request {
			events = append(events, end.event)
		}
	}
	return events
}

// removeCompletion drops an end that was sent or stored.
func (s *state) removeCompletion(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completions = slices.DeleteFunc(s.completions, func(end completion) bool { return end.event.ID == id })
}

// record returns the latest delivery record of a request.
func (s *state) record(request *v1alpha1.KickRequest, notification string) notify.Record {
	if known, ok := s.records[request.UID]; ok {
		return known.Record
	}
	return notify.RecordOf(request, notification)
}

// prune drops the records that the cache shows by now, and everything about deleted requests.
func (s *state) prune(requests map[types.UID]*v1alpha1.KickRequest, notification string) {
	maps.DeleteFunc(s.records, func(uid types.UID, known cachedRecord) bool {
		request := requests[uid]
		if request == nil {
			return true
		}
		text, err := known.Text()
		return err == nil && known.written && request.Annotations[notify.AnnotationOf(notification)] == text
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completions = slices.DeleteFunc(s.completions, func(end completion) bool { return requests[end.request] == nil })
}
