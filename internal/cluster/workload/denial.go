package workload

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/internal/core/textutil"
)

// TouchedAtAnnotation (Annotation): lets mutating webhooks edit the workload after [a refused restart](security.md#a-refused-restart).
// On: Pod template, Argo Rollout.
// Set by: You.
const TouchedAtAnnotation = "kick.dev/touched-at"

// ownPolicySuffixes end the names of the chart's ValidatingAdmissionPolicies. The name of the installation comes first.
var ownPolicySuffixes = []string{"-workloads", "-webhooks", "-secrets"}

// policyDenialPattern finds the name of the policy and its message in an error of the API server (k8s.io/apiserver,
// admission/plugin/policy/validating).
var policyDenialPattern = regexp.MustCompile(`(?s)ValidatingAdmissionPolicy '([^']+)'(?: with binding '[^']+')? denied request: (.*)`)

// maxDenialLength keeps the command whole in a condition or an event, also if a warning about a certificate follows.
const maxDenialLength = 750

// OwnPolicyDenial returns the message with which one of KICK's own admission policies has denied a write. It reports false for any other
// error, also if the policy could not be evaluated. The installation has the name of KICK's Deployment and webhook configurations.
func OwnPolicyDenial(installation string, err error) (string, bool) {
	match := policyDenialPattern.FindStringSubmatch(err.Error())
	if match == nil || !apierrors.IsForbidden(err) {
		return "", false
	}
	return match[2], slices.ContainsFunc(ownPolicySuffixes, func(suffix string) bool { return match[1] == installation+suffix })
}

// DescribeDenial says why the API server has denied the write of a stamp. If KICK's own admission policy did, it ends with TouchAdvice.
func DescribeDenial(installation string, key Key, stamp string, err error) string {
	const preface = "the restart was rejected, and KICK retries it every minute: "
	if errors.Is(err, ErrStampDropped) {
		return preface + err.Error()
	}
	denial, own := OwnPolicyDenial(installation, err)
	if !own {
		return preface + textutil.OnePart(err.Error())
	}
	advice := " Or " + TouchAdvice(key, stamp)
	return textutil.Truncate(preface+denial, maxDenialLength-len(advice)) + advice
}

// TouchAdvice names a write in which mutating webhooks make their changes in a user's name, so that KICK's next write is only a restart.
// The value must be new. The write changes the Pod template if a restart does, because some webhooks ignore all other writes. It leaves
// restartedAt alone, because KICK's webhook would refuse or redirect a new value.
func TouchAdvice(key Key, value string) string {
	if !kinds[key.Kind].restartField.InTemplate() {
		return fmt.Sprintf("apply the webhook's change yourself, which can start a release: kubectl annotate %s -n %s --overwrite %s=%s",
			key.ID(), key.Namespace, TouchedAtAnnotation, value)
	}
	return fmt.Sprintf("apply the webhook's change yourself, which starts a rollout now: "+
		`kubectl patch %s -n %s -p '{"spec":{"template":{"metadata":{"annotations":{%q:%q}}}}}'`,
		key.ID(), key.Namespace, TouchedAtAnnotation, value)
}
