package doctor

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// checkNotifications looks for notifications whose messages do not get through. It says nothing about a cluster that has none.
func checkNotifications(ctx context.Context, e *examination) {
	var list v1alpha1.KickNotificationList
	if err := e.Client.List(ctx, &list); meta.IsNoMatchError(err) || e.failed(err, "the KickNotifications of all namespaces") {
		return
	}
	working := 0
	for i := range list.Items {
		of := &list.Items[i]
		name := "KickNotification " + of.Namespace + "/" + of.Name
		test := fmt.Sprintf("kubectl kick test-notification %s -n %s", of.Name, of.Namespace)
		ready := meta.FindStatusCondition(of.Status.Conditions, v1alpha1.ConditionReady)
		switch {
		case !e.watches(of.Namespace):
			e.found(Warning, "add the namespace to the chart value watchNamespaces, unless another KICK installation watches it",
				"%s is in a namespace that this KICK installation does not watch", name)
		case ready == nil || of.Status.ObservedGeneration != of.Generation:
			e.found(Warning, "run "+test, "KICK has not yet processed the current spec of %s", name)
		case meta.IsStatusConditionTrue(of.Status.Conditions, v1alpha1.ConditionStalled):
			e.found(Problem, "fix the KickNotification or its Secret, then run "+test, "%s, %s: %s", name, ready.Reason, ready.Message)
		case ready.Status != metav1.ConditionTrue:
			e.found(Warning, "check the receiver, then run "+test, "%s, %s: %s", name, ready.Reason, ready.Message)
		default:
			working++
		}
	}
	if working > 0 {
		e.ok("%d/%d KickNotifications ready; to send a test message, run kubectl kick test-notification", working, len(list.Items))
	}
}
