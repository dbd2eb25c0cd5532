package argo_test

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func afterNoon(seconds int) time.Time { return noon.Add(time.Duration(seconds) * time.Second) }

// revision is a ReplicaSet with the seconds after noon at which it and its Pods were created.
type revision struct {
	hash        string
	created     int
	pods        []int
	annotations map[string]string
}

func (r revision) withRevision(number, previous string) revision {
	r.annotations = map[string]string{"rollout.argoproj.io/revision": number, "rollout.argoproj.io/revision-history": previous}
	return r
}

func (r revision) onStandbyUntil(seconds int) revision {
	r.annotations = map[string]string{"scale-down-deadline": afterNoon(seconds).Format(time.RFC3339)}
	return r
}

func TestReleaseOf(t *testing.T) {
	const (
		paused   = `{"status":{"currentPodHash":"b","phase":"Paused"}}`
		promoted = `{"status":{"currentPodHash":"b","stableRS":"b"}}`
		returned = `{"status":{"currentPodHash":"b","conditions":[
			{"type":"Completed","status":"False","lastTransitionTime":"2026-08-06T12:00:00Z"}]}}`
	)
	stable := revision{hash: "a", created: -3000, pods: []int{-3000}}.withRevision("2", "")
	canary := revision{hash: "b", pods: []int{0}}
	gone := revision{hash: "b"}
	older := revision{hash: "b", created: -9000, pods: []int{1}}
	known := &v1alpha1.ArgoRelease{PodTemplateHash: "b", StartedAt: metav1.NewTime(noon), ChangesFrom: metav1.NewTime(afterNoon(-60))}
	type sets = []revision
	for name, c := range map[string]struct {
		rollout          string
		sets             sets
		change, deployed int
		known            *v1alpha1.ArgoRelease
		want             string
	}{
		"with the template":              {rollout: paused, sets: sets{stable, canary}, want: "b"},
		"at the end of the quiet period": {rollout: paused, sets: sets{stable, canary}, change: 6, want: "b"},
		"after the quiet period":         {rollout: paused, sets: sets{stable, canary}, change: 7},
		"a minute before":                {rollout: paused, sets: sets{stable, canary}, change: -60, want: "b"},
		"long before":                    {rollout: paused, sets: sets{stable, canary}, change: -600},
		"before a long migration":        {rollout: paused, sets: sets{stable, canary}, change: -600, deployed: -599, want: "b"},
		"the first deploy":               {rollout: `{}`, sets: sets{stable}, change: -2999},
		"aborted":                        {rollout: `{"status":{"currentPodHash":"b","abort":true}}`, sets: sets{stable, gone}, want: "b failed"},
		"past its progress deadline": {
			rollout: `{"status":{"currentPodHash":"b","phase":"Degraded"}}`, sets: sets{stable, canary}, want: "b failed",
		},
		"only the image was reverted":    {rollout: `{}`, sets: sets{stable, gone}, want: "b failed"},
		"and the ReplicaSet was deleted": {rollout: `{}`, sets: sets{stable}, known: known, want: "b failed"},
		"a change after the revert":      {rollout: `{}`, sets: sets{stable, gone}, known: known, change: 600},
		"the next release takes over": {
			rollout: `{"status":{"currentPodHash":"c"}}`, sets: sets{stable, gone, {hash: "c", created: 600, pods: []int{600}}}, want: "b",
		},
		"promoted":                  {rollout: promoted, sets: sets{{hash: "a", created: -3000}, canary}, change: 2, known: known},
		"promoted, with standby":    {rollout: promoted, sets: sets{stable, canary}, want: "b standby"},
		"of the release before":     {rollout: `{"status":{"currentPodHash":"c","stableRS":"b"}}`, sets: sets{canary, {hash: "c", created: 600}}},
		"a return to an older set":  {rollout: returned, sets: sets{stable, older.withRevision("3", "1")}, want: "b"},
		"long after such a return":  {rollout: returned, sets: sets{stable, older.withRevision("3", "1")}, change: 600},
		"a return during a release": {rollout: paused, sets: sets{stable, older.withRevision("4", "1")}, want: "b"},
		"a canary Pod is replaced":  {rollout: paused, sets: sets{stable, older.withRevision("3", "1")}},
		"a quick rollback":          {rollout: promoted, sets: sets{stable.onStandbyUntil(30), older.withRevision("3", "1")}, want: "b standby"},
		"long after a quick rollback": {
			rollout: promoted, sets: sets{stable.onStandbyUntil(30), older.withRevision("3", "1")}, change: 20,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := &argo.Eviction{Rollout: rolloutOf(t, c.rollout)}
			for _, set := range c.sets {
				meta := metav1.ObjectMeta{
					Labels: map[string]string{argo.HashLabel: set.hash}, Annotations: set.annotations,
					CreationTimestamp: metav1.NewTime(afterNoon(set.created)),
				}
				e.Rollout.ReplicaSets = append(e.Rollout.ReplicaSets, appsv1.ReplicaSet{ObjectMeta: meta})
				for _, created := range set.pods {
					meta.CreationTimestamp = metav1.NewTime(afterNoon(created))
					e.Pods = append(e.Pods, rollout.PodOf(&corev1.Pod{ObjectMeta: meta}))
				}
			}
			change := argo.Change{At: afterNoon(c.change), QuietPeriod: 5 * time.Second}
			if c.deployed != 0 {
				change.AwaitingDeploySince = afterNoon(c.deployed)
			}
			var got []string
			if release := e.ReleaseOf(change, c.known); release != nil {
				got = append(got, release.PodTemplateHash)
				if release.Failed {
					got = append(got, "failed")
				}
				if release.Standby {
					got = append(got, "standby")
				}
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
