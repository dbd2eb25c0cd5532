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
	if err := e.Client.List(ctx, &list); meta.IsNoMatchError(err) || e.failed(err, "the notifications of all namespaces") {
		return
	}
	working := 0
	for i := range list.Items {
		of := &list.Items[i]
		name := of.Namespace + "/" + of.Name
		test := fmt.Sprintf("kubectl kick test-notification %s -n %s", of.Name, of.Namespace)
		ready := meta.FindStatusCondition(of.Status.Conditions, v1alpha1.ConditionReady)
		switch {
		case !e.watches(of.Namespace):
			e.found(Warning, "add the namespace to the chart's watchNamespaces, unless another release works there",
				"%s is in a namespace that this KICK does not work in", name)
		case ready == nil || of.Status.ObservedGeneration != of.Generation:
			e.found(Warning, test, "KICK has yet to read the present spec of %s", name)
		case meta.IsStatusConditionTrue(of.Status.Conditions, v1alpha1.ConditionStalled):
			e.found(Problem, "mend that, then run "+test, "%s, %s: %s", name, ready.Reason, ready.Message)
		case ready.Status != metav1.ConditionTrue:
			e.found(Warning, "check the receiver, then run "+test, "%s, %s: %s", name, ready.Reason, ready.Message)
		default:
			working++
		}
	}
	if working > 0 {
		e.ok("ready: %d of %d; kubectl kick test-notification sends a test message", working, len(list.Items))
	}
}
