package doctor

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// checkNotifications reports the notifications whose messages are not delivered. It reports nothing in a cluster without notifications.
func checkNotifications(ctx context.Context, c *checker) {
	var list v1alpha1.KickNotificationList
	err := c.Client.List(ctx, &list, client.InNamespace(c.Scope))
	if meta.IsNoMatchError(err) || c.reportError(err, "the KickNotifications of "+c.scopeName()) {
		return
	}
	working := 0
	for i := range list.Items {
		object := &list.Items[i]
		name := "KickNotification " + object.Namespace + "/" + object.Name
		test := fmt.Sprintf("kubectl kick test-notification %s -n %s", object.Name, object.Namespace)
		ready := meta.FindStatusCondition(object.Status.Conditions, v1alpha1.ConditionReady)
		switch {
		case !c.watches(object.Namespace):
			c.report(Warning, "add the namespace to the chart value watchNamespaces, unless another KICK installation watches it",
				"%s is in a namespace that this KICK installation does not watch", name)
		case ready == nil || object.Status.ObservedGeneration != object.Generation:
			c.report(Warning, "run "+test, "KICK has not yet processed the current spec of %s", name)
		case meta.IsStatusConditionTrue(object.Status.Conditions, v1alpha1.ConditionStalled):
			c.report(Problem, "fix the KickNotification or its Secret, then run "+test, "%s, %s: %s", name, ready.Reason, ready.Message)
		case ready.Status != metav1.ConditionTrue:
			c.report(Warning, "check the receiver, then run "+test, "%s, %s: %s", name, ready.Reason, ready.Message)
		default:
			working++
		}
	}
	if working > 0 {
		c.ok("%d/%d KickNotifications ready; to send a test message, run kubectl kick test-notification", working, len(list.Items))
	}
}
