// Package registration defines when the API server calls a webhook, which controller-gen's markers cannot express. The chart
// is generated from it.
//
// The API server evaluates the match conditions itself. A write that does not match them costs no call and works while KICK is down.
package registration

import (
	"fmt"
	"strconv"
	"strings"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// The names of the webhooks.
const (
	// KickPolicy and Suspend register one handler twice. Suspending in an emergency has to work while KICK is down.
	KickPolicy  = "kickpolicy.kick.dev"
	Suspend     = "suspend.kick.dev"
	KickRequest = "kickrequest.kick.dev"
	// Guard and Rollback register one handler twice. While KICK is down, the failure policy may deny restarts but never rollbacks.
	Guard    = "guard.kick.dev"
	Rollback = "rollback.kick.dev"
	// Redirect and Sources are the mutating webhooks.
	Redirect = "redirect.kick.dev"
	Sources  = "sources.kick.dev"
)

const (
	// SourcesAnnotation (Annotation): asks KICK which versions of the workload's sources it has read. Nothing is stored.
	// On: KickRequest, in a dry run.
	// Set by: The kubectl plugin.
	SourcesAnnotation = "kick.dev/sources"
	// WitnessAnnotation (Annotation): shows that whoever asks for KICK's failures can read a workload of the namespace. Nothing is stored.
	// On: KickRequest, in a dry run.
	// Set by: The kubectl plugin.
	WitnessAnnotation = "kick.dev/witness"
)

// MatchConditions returns the match conditions of the webhook with that name. The account is the user name of KICK's own service account,
// whose writes need no check.
func MatchConditions(webhook, account string) []admissionregistrationv1.MatchCondition {
	notByKICK := condition{Name: "not-by-kick", Expression: "request.userInfo.username != " + strconv.Quote(account)}
	restart := byKind(restartAtChanged(), annotationChanged(restartedAtKey)+" || "+restartByButton())
	switch webhook {
	case KickPolicy:
		return []condition{{Name: "spec-written", Expression: specWritten}, {Name: "not-only-suspended", Expression: notOnlySuspended()}}
	case Suspend:
		return []condition{
			{Name: "spec-written", Expression: specWritten},
			{Name: "only-suspended", Expression: "!(" + notOnlySuspended() + ")"},
		}
	case KickRequest:
		return []condition{notByKICK, {Name: "spec-or-metadata-written", Expression: requestWritten()}}
	case Guard:
		return []condition{
			notByKICK,
			{Name: "restart-written", Expression: restart},
			{Name: "no-rollback", Expression: "!(" + rollback() + ")"},
		}
	case Rollback:
		return []condition{notByKICK, {Name: "rollback", Expression: rollback()}}
	case Redirect:
		return []condition{notByKICK, {Name: "stamp-written", Expression: restart}}
	case Sources:
		requested := fmt.Sprintf("object.?metadata.?annotations[?%q].hasValue() && request.dryRun", SourcesAnnotation)
		return []condition{{Name: "sources-asked", Expression: requested}}
	default:
		return nil
	}
}

type condition = admissionregistrationv1.MatchCondition

// NamespaceSelector keeps the webhooks for workloads out of the excluded namespaces, and out of the namespaces that the cluster and KICK
// need to recover. It is nil for the webhooks of KICK's own kinds.
func NamespaceSelector(webhook, ownNamespace string, excluded ...string) *metav1.LabelSelector {
	if !checksWorkloads(webhook) {
		return nil
	}
	return &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{
		Key:      corev1.LabelMetadataName,
		Operator: metav1.LabelSelectorOpNotIn,
		Values:   append([]string{metav1.NamespaceSystem, corev1.NamespaceNodeLease, ownNamespace}, excluded...),
	}}}
}

func checksWorkloads(webhook string) bool {
	return webhook == Guard || webhook == Rollback || webhook == Redirect
}

// specWritten does not match changes of labels, annotations, finalizers and owners.
const specWritten = `request.operation == "CREATE" || object.?spec != oldObject.?spec`

// requestWritten matches a change of a request's spec, and a change of its metadata by a user without permission to change it. So users
// with that permission can label a request while KICK is down.
func requestWritten() string {
	changed := func(field string) string {
		return fmt.Sprintf("object.?metadata.?%[1]s != oldObject.?metadata.?%[1]s", field)
	}
	mayNot := func(verb string) string {
		requests := fmt.Sprintf(`authorizer.group(%q).resource("kickrequests")`, v1alpha1.GroupVersion.Group)
		return fmt.Sprintf(`!%s.namespace(request.namespace).name(request.name).check(%q).allowed()`, requests, verb)
	}
	return fmt.Sprintf("%s || %s && %s || (%s || %s || %s) && %s", specWritten,
		changed("ownerReferences"), mayNot("delete"),
		changed("labels"), changed("annotations"), changed("finalizers"), mayNot("update"))
}

// notOnlySuspended does not match a write that only sets spec.suspend to true.
func notOnlySuspended() string {
	const same = `%s.?spec.orValue({}).all(field, field == "suspend" || object.?spec[?field] == oldObject.?spec[?field])`
	return `request.operation == "CREATE" || object.?spec.?suspend != optional.of(true) || !(` +
		fmt.Sprintf(same, "object") + " && " + fmt.Sprintf(same, "oldObject") + ")"
}

// annotationValues returns the expressions for an optional annotation of the Pod template, after and before the update. The key is an
// expression too.
func annotationValues(key string) (updated, old string) {
	path := ".?spec.?template.?metadata.?annotations[?" + key + "]"
	return "object" + path, "oldObject" + path
}

// restartedAtKey is the expression for the key of kubectl's annotation.
var restartedAtKey = strconv.Quote(string(workload.RestartedAt))

// anyButton matches if a condition holds for the annotation of any restart button.
func anyButton(matches func(key string) string) string {
	var keys []string
	for _, button := range RestartButtons {
		keys = append(keys, strconv.Quote(string(button.Annotation)))
	}
	return fmt.Sprintf("[%s].exists(key, %s)", strings.Join(keys, ", "), matches("key"))
}

// annotationChanged matches if an annotation of the Pod template is added or changed, even to the empty value.
func annotationChanged(key string) string {
	updated, old := annotationValues(key)
	return updated + ".hasValue() && " + updated + " != " + old
}

// restartByButton matches a click on a restart button. Rancher also writes its annotation with edits of the Pod spec, which every guard
// mode allows.
func restartByButton() string {
	return anyButton(annotationChanged) + " && object.?spec.?template.?spec == oldObject.?spec.?template.?spec"
}

// rollback matches if an earlier timestamp replaces a later timestamp, as when an old revision is restored.
func rollback() string {
	ofButton := fmt.Sprintf("!(%s) && %s", annotationChanged(restartedAtKey), anyButton(annotationMovedBack))
	return byKind(restartAtMovedBack(), annotationMovedBack(restartedAtKey)+" || "+ofButton)
}

// annotationMovedBack compares texts, because a parse error would deny the update. KICK writes timestamps in UTC, whose texts sort by
// time.
func annotationMovedBack(key string) string {
	updated, old := annotationValues(key)
	return fmt.Sprintf(`%[1]s.orValue("").endsWith("Z") && %[2]s.orValue("").endsWith("Z") && %[1]s.orValue("") < %[2]s.orValue("")`,
		updated, old)
}
