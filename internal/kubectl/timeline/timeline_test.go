package timeline_test

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/kubectl/timeline"
	"github.com/kick-dev/kick/internal/testing/golden"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func at(seconds int) time.Time { return noon.Add(time.Duration(seconds) * time.Second) }

func micro(seconds int) metav1.MicroTime { return metav1.NewMicroTime(at(seconds)) }

func requestOf(name string, status v1alpha1.KickRequestStatus, reason, message string) v1alpha1.KickRequest {
	status.Conditions = requeststatus.Conditions(status.Phase, reason, 0)
	for i := range status.Conditions {
		status.Conditions[i].Message = message
		status.Conditions[i].LastTransitionTime = metav1.NewTime(at(-300))
	}
	return v1alpha1.KickRequest{
		Namespace: "shop", Name: "deployment-" + name, UID: types.UID("request-" + name),
		Spec:   v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: name, UID: types.UID(name)}},
		Status: status,
	}
}

func event(kind, name, uid, reason, note string, seconds int) corev1.Event {
	return corev1.Event{
		Namespace: "shop", EventTime: micro(seconds), Reason: reason, Message: note,
		InvolvedObject: corev1.ObjectReference{Kind: kind, Name: name, UID: types.UID(uid)},
	}
}

func secretAt(seconds int) []v1alpha1.SourceChange {
	return []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "db", ChangedAt: micro(seconds)}}
}

// day is an afternoon in a shop.
func day() timeline.Timeline {
	completed := micro(-3540)
	failed := micro(-2000)
	requests := []v1alpha1.KickRequest{
		requestOf("web", v1alpha1.KickRequestStatus{
			Phase: v1alpha1.PhaseSucceeded, Causes: secretAt(-3700), CompletedAt: &completed,
			CurrentRollout: &v1alpha1.Rollout{Stamp: at(-3600).Format(time.RFC3339Nano), StartedAt: micro(-3600), Covers: secretAt(-3700)},
		}, v1alpha1.ReasonSucceeded, "the restart is complete"),
		requestOf("orders", v1alpha1.KickRequestStatus{
			Phase: v1alpha1.PhaseWaitingForGate, Causes: secretAt(-310),
			Gate: &v1alpha1.Gate{Reason: v1alpha1.ReasonOutsideSchedule, RequeueAt: "2026-08-06T14:30:00+02:00"},
		}, v1alpha1.ReasonOutsideSchedule, "outside the schedule of policy nights"),
		requestOf("mail", v1alpha1.KickRequestStatus{
			Phase: v1alpha1.PhaseFailed, Causes: secretAt(-2900), CompletedAt: &failed,
			CurrentRollout: &v1alpha1.Rollout{Stamp: at(-2899).Format(time.RFC3339Nano), StartedAt: micro(-2899), WaitedFor: v1alpha1.ReasonOutsideSchedule, Covers: secretAt(-2900)},
		}, v1alpha1.ReasonRolloutFailed, "the Deployment exceeded its progress deadline"),
		requestOf("old", v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseSucceeded, Causes: secretAt(-900000)}, v1alpha1.ReasonSucceeded, ""),
	}
	events := []corev1.Event{
		event("Deployment", "web", "web", "KickSucceeded", "the restart is complete", -3540),
		event("KickRequest", "deployment-web", "request-web", "KickWaiting", "QuietPeriod: collecting changes", -3700),
		event("Deployment", "web", "web", "Kicked", "restarting because of Secret db", -3600),
		event("Deployment", "web", "another", "Kicked", "of an earlier workload of that name", -3000),
		event("Pod", "web", "web", "Started", "not KICK's", -3000),
	}
	return timeline.Of(requests, events, at(-4*3600), noon)
}

// crowdedTimeline is a night on which much happened, to workloads with long names.
func crowdedTimeline() timeline.Timeline {
	var requests []v1alpha1.KickRequest
	var events []corev1.Event
	for i := range 14 {
		name := fmt.Sprintf("payments-reconciliation-worker-%d", i)
		if i%5 == 0 {
			name += "-of-a-team-that-likes-long-names-and-has-many-of-them"
		}
		restartedAt := -40000 + 2500*i
		completed := micro(restartedAt + 90 + 40*i)
		requests = append(requests, requestOf(name, v1alpha1.KickRequestStatus{
			Phase: v1alpha1.PhaseSucceeded, Causes: secretAt(restartedAt - 600), CompletedAt: &completed,
			CurrentRollout: &v1alpha1.Rollout{
				Stamp: at(restartedAt).Format(time.RFC3339Nano), StartedAt: micro(restartedAt), Covers: secretAt(restartedAt - 600),
			},
		}, v1alpha1.ReasonSucceeded, "the restart is complete"))
		events = append(events, event("KickRequest", "deployment-"+name, "request-"+name, "KickWaiting", "QuietPeriod: collecting changes", restartedAt-600))
	}
	return timeline.Of(requests, events, at(-24*3600), noon)
}

// A lost event must not leave a wait or a rollout open for ever.
func TestTheRequestEndsAnItemWhoseEventWasLost(t *testing.T) {
	for _, lane := range crowdedTimeline().Lanes {
		for _, item := range lane.Items {
			wrongLength := item.Kind == timeline.Wait && item.To.Sub(item.From) != 10*time.Minute
			if item.Ongoing || wrongLength {
				t.Errorf("%s: %+v", lane.Workload, item)
			}
		}
	}
}

func TestTimelines(t *testing.T) {
	for name, line := range map[string]timeline.Timeline{
		"day": day(), "nothing": timeline.Of(nil, nil, at(-3600), noon), "crowded": crowdedTimeline(), "freeze": freeze(), "nightly": nightly(),
	} {
		for suffix, write := range map[string]func(io.Writer) error{".txt": line.WriteText, ".svg": line.WriteSVG, ".html": line.WriteHTML} {
			t.Run(name+suffix, func(t *testing.T) {
				var out strings.Builder
				if err := write(&out); err != nil {
					t.Fatal(err)
				}
				golden.Compare(t, name+suffix, out.String())
				if suffix == ".svg" {
					wellFormed(t, out.String())
				}
				for _, outside := range []string{"src=", "href=", "url(", "@import", "<script"} {
					if strings.Contains(out.String(), outside) {
						t.Errorf("refers to something outside, or runs something: %s", outside)
					}
				}
			})
		}
	}
}

func wellFormed(t *testing.T, text string) {
	t.Helper()
	decoder := xml.NewDecoder(strings.NewReader(text))
	for {
		if _, err := decoder.Token(); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			t.Fatalf("no XML: %v", err)
		}
	}
}

// An item that both an event and the request show appears once.
func TestNothingIsShownTwice(t *testing.T) {
	for _, lane := range day().Lanes {
		kinds := map[timeline.Kind]int{}
		for _, item := range lane.Items {
			kinds[item.Kind]++
		}
		for kind, n := range kinds {
			if n > 1 {
				t.Errorf("%s: %d times %s in %+v", lane.Workload, n, kind, lane.Items)
			}
		}
	}
}

// Scripts iterate over the lanes even if there are none.
func TestAnEmptyTimelineIsAListInJSON(t *testing.T) {
	encoded, err := json.Marshal(timeline.Of(nil, nil, at(-3600), noon))
	if err != nil || !strings.Contains(string(encoded), `"lanes":[]`) {
		t.Errorf("%s %v", encoded, err)
	}
}

func TestChangesWithTheSameTimestampAreAllShown(t *testing.T) {
	change := func(name string) v1alpha1.SourceChange {
		return v1alpha1.SourceChange{Kind: v1alpha1.ConfigMap, Name: name, ChangedAt: micro(-60)}
	}
	shown := timeline.Of([]v1alpha1.KickRequest{requestOf("web", v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhasePending, Causes: []v1alpha1.SourceChange{change("web-env")},
		CurrentRollout: &v1alpha1.Rollout{Covers: []v1alpha1.SourceChange{change("web"), change("web-env")}},
	}, v1alpha1.ReasonQuietPeriod, "")}, nil, at(-3600), noon).Lanes[0].Items
	if len(shown) != 2 {
		t.Errorf("shown: %+v", shown)
	}
}
