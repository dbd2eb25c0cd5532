package workload

import (
	"fmt"
	"strings"

	"github.com/kick-dev/kick/internal/core/textutil"
)

// TouchedAtAnnotation (Annotation): lets mutating webhooks edit the workload after [a refused restart](security.md#a-refused-restart).
// On: Pod template, Argo Rollout.
// Set by: You.
const TouchedAtAnnotation = "kick.dev/touched-at"

// ownPolicyPrefix begins the message of the chart's ValidatingAdmissionPolicy for workloads.
const ownPolicyPrefix = "KICK's service account may only restart workloads"

// maxDenialLength keeps the command whole in a condition or an event, also if a warning about a certificate follows.
const maxDenialLength = 750

// OwnPolicyDenial returns the message with which KICK's own admission policy has denied a restart. It reports false for any other error.
func OwnPolicyDenial(err error) (string, bool) {
	_, rest, found := strings.Cut(err.Error(), ownPolicyPrefix)
	return ownPolicyPrefix + rest, found
}

// DescribeDenial says why the API server has denied the write of a stamp. If KICK's own admission policy did, it ends with TouchAdvice.
func DescribeDenial(key Key, stamp string, err error) string {
	const preface = "the restart was rejected, and KICK retries it every minute: "
	denial, own := OwnPolicyDenial(err)
	if !own {
		return preface + err.Error()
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
