package progress

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// replaced is a rollout without old Pods. It has a letter for each Pod, the oldest first: Ready, Crashing, Starting, Pulling its image,
// without a Node, or - for a Pod that does not exist. The node of the Pod web-0 is node-0.
func replaced(kind v1alpha1.WorkloadKind, pods string) *Rollout {
	r := newRollout()
	r.State = rollout.State{Replicas: int32(len(pods)), OnlyMissingPods: true}
	for i, state := range pods {
		health := map[rune]freshness.Health{'C': {Failing: true, Crashing: true}, 'S': {StartedAt: noon}, 'N': {WaitsForNode: true}}
		pod := notReadyPod(fmt.Sprint("web-", i), "web-2", health[state])
		pod.Node = fmt.Sprint("node-", i)
		pod.StableIdentity = map[v1alpha1.WorkloadKind]string{v1alpha1.StatefulSet: pod.Name, v1alpha1.DaemonSet: pod.Node}[kind]
		pod.CreatedAt = ago(2 * time.Minute).Add(time.Duration(i) * time.Second)
		if pod.NotReady = state != 'R'; !pod.NotReady {
			r.PodSummary.Ready++
		}
		if state != '-' {
			r.Pods = append(r.Pods, pod)
		}
	}
	r.State.Missing = r.State.Replicas - r.PodSummary.Ready
	return r
}

func TestEachUnreadyPodGetsItsReason(t *testing.T) {
	const deployment, statefulSet, daemonSet = v1alpha1.Deployment, v1alpha1.StatefulSet, v1alpha1.DaemonSet
	type edit = func(*Rollout, *Restart)
	failed := func(identity string) edit {
		return func(_ *Rollout, r *Restart) { r.Before.Unready = []string{identity} }
	}
	pending := func(_ *Rollout, r *Restart) {
		r.Before = &v1alpha1.Health{Replicas: 3, Unready: []string{""}, Starting: []string{""}}
	}
	justReplaced := func(r *Rollout, restart *Restart) {
		failed("")(r, restart)
		r.PodSummary.ProgressedAt = noon
	}
	soaking := func(_ *Rollout, r *Restart) { r.SoakingSince = ago(time.Hour) }
	newNode := func(r *Rollout, _ *Restart) { r.PodSummary.NodeCreatedAt = map[string]time.Time{"node-1": noon} }
	// Each workload had three Pods before its restart.
	for name, tc := range map[string]struct {
		kind v1alpha1.WorkloadKind
		pods string
		edit edit
		want []Reason
	}{
		"a Pod crashes":                        {deployment, "RRC", nil, []Reason{Failing}},
		"scaling adds a healthy one beside it": {deployment, "RRCR", nil, []Reason{Failing}},
		"scaling adds one without a node":      {deployment, "RRCN", nil, []Reason{Failing, AddedByScaling}},
		"the added Pod crashes":                {deployment, "RRRC", soaking, []Reason{Failing}},
		"the newest Pod may be a replacement":  {deployment, "RRRS", nil, []Reason{Starting}},
		"it came during the soak":              {deployment, "RRRS", soaking, []Reason{AddedByScaling}},
		"a Pod is replaced during the soak":    {deployment, "RRS", soaking, []Reason{Starting}},
		"an older Pod has no node":             {deployment, "RNRR", nil, []Reason{AddedByScaling}},
		"more have none than were added":       {deployment, "RRNN", nil, []Reason{Starting, AddedByScaling}},
		"a quota refuses the added Pod":        {deployment, "RRR-", nil, []Reason{AddedByScaling}},
		"nothing is on record":                 {deployment, "RRRN", func(_ *Rollout, r *Restart) { r.Before = nil }, []Reason{Starting}},
		"one had failed before":                {deployment, "RCC", failed(""), []Reason{DownBefore, Failing}},
		"the restart may yet fix it":           {deployment, "RRC", justReplaced, []Reason{MayRecover}},
		"scaling down has removed it":          {deployment, "RC", failed(""), []Reason{Failing}},
		"one was pending, and one is":          {deployment, "RRN", pending, []Reason{DownBefore}},
		"one was pending, and one crashes":     {deployment, "RRC", pending, []Reason{Failing}},
		"the restart has succeeded":            {deployment, "RRS", func(_ *Rollout, r *Restart) { r.Succeeded = true }, []Reason{Turnover}},
		"an added member starts":               {statefulSet, "RRRS-", nil, []Reason{AddedByScaling, AddedByScaling}},
		"the ordinals start at one":            {statefulSet, "-RRR", func(r *Rollout, _ *Restart) { r.State.FirstOrdinal = 1 }, []Reason{AddedByScaling}},
		"a replaced member has no node":        {statefulSet, "RNRR", nil, []Reason{Starting}},
		"a replaced member does not exist":     {statefulSet, "R-RR", nil, []Reason{Starting}},
		"that member had failed before":        {statefulSet, "RCR", failed("web-1"), []Reason{DownBefore}},
		"another member had":                   {statefulSet, "RCR", failed("web-2"), []Reason{Failing}},
		"a Pod starts on a new node":           {daemonSet, "RPRR", newNode, []Reason{AddedByScaling}},
		"it starts on an old node":             {daemonSet, "RRRP", newNode, []Reason{Starting}},
		"it does not fit on an old node":       {daemonSet, "RNRR", nil, []Reason{Starting}},
		"some node lacks its Pod":              {daemonSet, "RRR-", nil, []Reason{Starting}},
		"its node is down":                     {daemonSet, "RRC", func(_ *Rollout, r *Restart) { r.NotReadyNodes = []string{"node-2"} }, []Reason{NodeNotReady}},
	} {
		r := replaced(tc.kind, tc.pods)
		restart := Restart{Before: &v1alpha1.Health{Replicas: 3}, StartedAt: ago(time.Hour)}
		if tc.edit != nil {
			tc.edit(r, &restart)
		}
		var got []Reason
		for _, pod := range r.Unready(restart) {
			got = append(got, pod.Reason)
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestARolloutIsCompleteWithoutThePodsThatDoNotCount(t *testing.T) {
	for reason, want := range map[Reason]bool{
		Failing: false, Starting: false, MayRecover: false, NodeNotReady: true, AddedByScaling: true, DownBefore: true, Turnover: true,
	} {
		r := replaced(v1alpha1.Deployment, "RRN")
		if got := r.CompleteWithout(UnreadyPods{{Reason: reason}}); got != want {
			t.Errorf("%s: got %t", reason, got)
		}
		if r.State.Missing++; r.CompleteWithout(UnreadyPods{{Reason: reason}}) {
			t.Errorf("%s: complete, although another Pod is not available yet", reason)
		}
	}
}
