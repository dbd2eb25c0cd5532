// Package podsecurity predicts whether Pod Security admission would refuse the new Pods of a restart. A namespace can raise its level while
// Pods run that do not meet it, and Kubernetes then refuses only their replacements.
//
// The prediction rests on the running Pods of the current template, and not on the template, because mutating webhooks change Pods.
package podsecurity

import (
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// maxDetails leaves room for the advice in a message.
const maxDetails = 400

var evaluator = sync.OnceValue(func() policy.Evaluator {
	checks, _ := policy.NewEvaluator(policy.DefaultChecks(), nil) // Only invalid checks are an error.
	return checks
})

// Check compares Pods with the level that their namespace enforces. The zero value admits every Pod.
type Check struct {
	level api.LevelVersion
	// samples has one Pod of each revision.
	samples []sample
}

type sample struct {
	origin rollout.PodOrigin
	// violations is empty for a Pod that meets the level.
	violations string
}

// Matters reports whether a restart removes a Pod before its replacement exists. Any other restart loses nothing by trying.
func Matters(state rollout.State) bool {
	return state.OnDelete || state.RestartsByEviction || state.MinAvailable < state.Replicas || state.LostItsNodes()
}

// ForNamespace returns the check for a namespace with these labels.
func ForNamespace(labels map[string]string) Check {
	unlabelled := api.Policy{Enforce: api.LevelVersion{Level: api.LevelPrivileged, Version: api.LatestVersion()}}
	levels, _ := api.PolicyToEvaluate(labels, unlabelled) // An invalid label counts as restricted, as in the API server.
	if levels.Enforce.Level == api.LevelPrivileged {
		return Check{}
	}
	return Check{level: levels.Enforce}
}

// SameLevel reports whether two checks have the same result for every Pod.
func (c Check) SameLevel(other Check) bool { return c.level == other.level }

// Add checks a Pod, unless another Pod of its revision has been checked.
func (c *Check) Add(pod *corev1.Pod) {
	if c.level.Level == "" {
		return
	}
	origin := rollout.OriginOf(pod)
	sameRevision := func(s sample) bool { return s.origin.Controller == origin.Controller && s.origin.Hash == origin.Hash }
	if slices.ContainsFunc(c.samples, sameRevision) {
		return
	}
	spec := pod.Spec
	spec.EphemeralContainers = nil // A replacement does not get the containers of kubectl debug.
	added := sample{origin: origin}
	if result := policy.AggregateCheckResults(evaluator().EvaluatePod(c.level, &pod.ObjectMeta, &spec)); !result.Allowed {
		added.violations = textutil.Truncate(textutil.OnePart(result.ForbiddenDetail()), maxDetails)
	}
	c.samples = append(c.samples, added)
}

// Refusal says why the namespace would refuse a new Pod of a revision. It is empty if no Pod of that revision shows a reason.
// While the template has no revision, as in a paused Deployment, it may be like that of any Pod.
func (c Check) Refusal(current *rollout.Revision) string {
	verb := "would"
	if current == nil {
		verb = "may"
	}
	replacesAnyRevision := current != nil && current.ByEviction // Each ReplicaSet replaces its own Pods.
	for _, s := range c.samples {
		comesBack := current == nil || current.Has(s.origin) || replacesAnyRevision
		if s.violations != "" && comesBack {
			return textutil.JoinParts(
				fmt.Sprintf("the namespace enforces the Pod Security level %s, so it %s refuse the new Pods", c.level, verb),
				"the running Pods violate it: "+s.violations)
		}
	}
	return ""
}
