package helm

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestWhenAReleaseHoldsARestart(t *testing.T) {
	written := time.Unix(1000, 0)
	for name, tc := range map[string]struct {
		statuses map[string]string
		age      time.Duration
		hook     Hook
		held     bool
	}{
		"no record":                     {},
		"an install":                    {statuses: map[string]string{"1": "pending-install"}, held: true},
		"an upgrade":                    {statuses: map[string]string{"9": "deployed", "10": "pending-upgrade"}, held: true},
		"a rollback":                    {statuses: map[string]string{"2": "failed", "3": "pending-rollback"}, age: time.Minute, held: true},
		"an older revision hangs":       {statuses: map[string]string{"9": "pending-upgrade", "10": "deployed"}},
		"the newest revision hangs":     {statuses: map[string]string{"2": "pending-upgrade"}, age: time.Hour},
		"a rollback may follow":         {statuses: map[string]string{"2": "failed"}, age: time.Second, held: true},
		"none has followed":             {statuses: map[string]string{"2": "failed"}, age: time.Minute},
		"a migration runs":              {statuses: map[string]string{"2": "pending-upgrade"}, hook: Hook{CreatedAt: written}, held: true},
		"the manifests are applied":     {statuses: map[string]string{"2": "pending-upgrade"}, hook: Hook{CreatedAt: written, Post: true}},
		"a hook waits for the restart":  {statuses: map[string]string{"2": "pending-upgrade"}, hook: Hook{CreatedAt: written, AwaitsKICK: true}},
		"a hook is left from last time": {statuses: map[string]string{"2": "pending-upgrade"}, hook: Hook{Post: true}, held: true},
	} {
		release := Release{Hooks: []Hook{tc.hook}}
		for version, status := range tc.statuses {
			release = release.With(map[string]string{"version": version, "status": status}, written)
		}
		now := written.Add(tc.age)
		if hold := release.Hold(time.Hour, now); (hold != nil) != tc.held || hold != nil && !hold.RecheckAt.After(now) {
			t.Errorf("%s: %+v", name, hold)
		}
	}
}

func TestWhichHooksMayWaitForARestart(t *testing.T) {
	for _, tc := range []struct {
		events, command string
		want            Hook
	}{
		{"pre-upgrade", "migrate --wait", Hook{}},
		{"pre-upgrade", "kubectl kick status; sleep 1 & wait", Hook{}},
		{"post-install,pre-upgrade", "migrate", Hook{}},
		{"post-install,post-upgrade", "check.sh", Hook{Post: true}},
		{"pre-upgrade", "kubectl kick wait deployment/web", Hook{AwaitsKICK: true}},
		{"pre-upgrade", "kubectl-kick -n shop restart deployment/web --wait", Hook{AwaitsKICK: true}},
	} {
		object := &metav1.ObjectMeta{Annotations: map[string]string{"helm.sh/hook": tc.events}}
		spec := &corev1.PodSpec{Containers: []corev1.Container{{Command: []string{"sh", "-c"}, Args: []string{tc.command}}}}
		if got, _ := HookOf(object, spec); got != tc.want {
			t.Errorf("%s, %s: %+v", tc.events, tc.command, got)
		}
	}
}

func TestAnnotationsThatNoReleaseCanHaveNameNone(t *testing.T) {
	for id, valid := range map[ID]bool{{"shop", "web"}: true, {"", "web"}: false, {"shop", ""}: false, {"shop", "a,b"}: false} {
		got := Owning(&metav1.ObjectMeta{
			Annotations: map[string]string{"meta.helm.sh/release-namespace": id.Namespace, "meta.helm.sh/release-name": id.Name},
		})
		if (got != ID{}) != valid {
			t.Errorf("%s names %s", id, got)
		}
	}
}
