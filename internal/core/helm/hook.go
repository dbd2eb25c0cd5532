package helm

import (
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Hook is a Job or Pod that Helm waits for.
type Hook struct {
	CreatedAt time.Time
	// Post is true if Helm has applied the manifests before. AwaitsKICK is true if a command of the hook waits for a restart.
	Post, AwaitsKICK bool
}

// awaitsKICK finds `kick wait` and `kick restart --wait` within one command.
var awaitsKICK = regexp.MustCompile(`\bkick\s([^;&|\n]*\s)?(--)?wait(\s|$)`)

// HookOf reads an unfinished Job or Pod. It returns false for one that is no hook.
func HookOf(object metav1.Object, spec *corev1.PodSpec) (Hook, bool) {
	events := object.GetAnnotations()["helm.sh/hook"]
	if events == "" {
		return Hook{}, false
	}
	waits := func(c corev1.Container) bool {
		return awaitsKICK.MatchString(strings.Join(slices.Concat(c.Command, c.Args), " "))
	}
	return Hook{
		CreatedAt: object.GetCreationTimestamp().Time, Post: isPost(events),
		AwaitsKICK: slices.ContainsFunc(slices.Concat(spec.InitContainers, spec.Containers), waits),
	}, true
}

// isPost reports whether Helm runs a hook with this annotation only after it has applied the manifests.
func isPost(events string) bool {
	return strings.Contains(events, "post-") && !strings.Contains(events, "pre-")
}

// hookMayWait reports whether Helm runs a hook that may be waiting for the restart. A script can hide that wait. But after the manifests
// no new template is to come, so nothing is lost by a restart during any such hook.
func (r Release) hookMayWait() bool {
	return slices.ContainsFunc(r.Hooks, func(h Hook) bool { return (h.Post || h.AwaitsKICK) && !h.CreatedAt.Before(r.WrittenAt) })
}
