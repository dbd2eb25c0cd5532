package doctor

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// checkNotifications looks for notifications whose messages do not get through. It says nothing about a cluster that has none.
func checkNotifications(ctx context.Context, e *checker) {
	var list v1alpha1.KickNotificationList
	if err := e.Client.List(ctx, &list); meta.IsNoMatchError(err) || e.reportError(err, "the KickNotifications of all namespaces") {
		return
	}
	working := 0
	for i := range list.Items {
		object := &list.Items[i]
		name := "KickNotification " + object.Namespace + "/" + object.Name
		test := fmt.Sprintf("kubectl kick test-notification %s -n %s", object.Name, object.Namespace)
		ready := meta.FindStatusCondition(object.Status.Conditions, v1alpha1.ConditionReady)
		switch {
		case !e.watches(object.Namespace):
			e.report(Warning, "add the namespace to the chart value watchNamespaces, unless another KICK installation watches it",
				"%s is in a namespace that this KICK installation does not watch", name)
		case ready == nil || object.Status.ObservedGeneration != object.Generation:
			e.report(Warning, "run "+test, "KICK has not yet processed the current spec of %s", name)
		case meta.IsStatusConditionTrue(object.Status.Conditions, v1alpha1.ConditionStalled):
			e.report(Problem, "fix the KickNotification or its Secret, then run "+test, "%s, %s: %s", name, ready.Reason, ready.Message)
		case ready.Status != metav1.ConditionTrue:
			e.report(Warning, "check the receiver, then run "+test, "%s, %s: %s", name, ready.Reason, ready.Message)
		default:
			working++
		}
	}
	if working > 0 {
		e.ok("%d/%d KickNotifications ready; to send a test message, run kubectl kick test-notification", working, len(list.Items))
	}
}
