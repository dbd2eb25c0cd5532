package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// watches reports whether KICK reads the policies of a namespace. It reads its own namespace too, to mark policies there as stalled.
func (p *Patient) watches(namespace string) bool {
	watched := p.arguments["watch-namespaces"]
	return watched == "" || namespace == p.Namespace || slices.Contains(strings.Split(watched, ","), namespace)
}

// policies looks for policies that a person has to mend.
func (p *Patient) policies(ctx context.Context) {
	var list v1alpha1.KickPolicyList
	if err := p.Client.List(ctx, &list); err != nil {
		p.failed(err, "the policies of all namespaces")
		return
	}
	bad, outside := 0, []string{}
	for i := range list.Items {
		of := &list.Items[i]
		if !p.watches(of.Namespace) {
			outside = append(outside, of.Namespace+"/"+of.Name)
			continue
		}
		stalled := meta.FindStatusCondition(of.Status.Conditions, v1alpha1.ConditionStalled)
		if stalled != nil && stalled.Status == metav1.ConditionTrue {
			bad++
			p.found(Problem, "mend the policy; kubectl kick preview -f checks it before",
				"%s/%s, %s: %s", of.Namespace, of.Name, stalled.Reason, stalled.Message)
			continue
		}
		p.oversights(of.Namespace+"/"+of.Name, of.Status.Conditions)
	}
	if len(outside) > 0 {
		p.found(Warning, "add the namespace to the value watchNamespaces of the chart, unless another release works there",
			"in namespaces that this KICK does not work in: %d, the first is %s", len(outside), outside[0])
	}
	switch {
	case len(list.Items) == 0:
		p.found(Warning, "make a KickPolicy: kubectl kick preview -f shows what it would do", "there are none, so KICK does nothing")
	case bad == 0 && len(list.Items) > len(outside):
		p.ok("in force: all of %d", len(list.Items)-len(outside))
	}
}

// oversightRemedies has a remedy for each reason that marks a valid policy as probably not meant that way.
var oversightRemedies = map[string]string{
	v1alpha1.ReasonNoWorkloads:     "deploy the workloads, or check the namespace of the policy",
	v1alpha1.ReasonNothingSelected: "mend the selector or add the labels; kubectl kick preview -f shows what a policy selects",
	v1alpha1.ReasonPodLabelsOnly:   "add the labels to the workloads themselves, if KICK should manage them",
	v1alpha1.ReasonWindowOver:      "edit spec.schedule.windows; kubectl kick calendar -f shows the result",
}

// oversights warns of selectors that miss and of windows that are over.
func (p *Patient) oversights(name string, conditions []metav1.Condition) {
	for _, condition := range conditions {
		if remedy := oversightRemedies[condition.Reason]; remedy != "" && condition.Type != v1alpha1.ConditionReady {
			p.found(Warning, remedy, "%s, %s: %s", name, condition.Reason, condition.Message)
		}
	}
}

// requests looks for restarts that a person has to help.
func (p *Patient) requests(ctx context.Context) {
	var list v1alpha1.KickRequestList
	if err := p.Client.List(ctx, &list); err != nil {
		p.failed(err, "the requests of all namespaces")
		return
	}
	const most = 10
	bad, waiting := 0, 0
	for i := range list.Items {
		of := &list.Items[i]
		if of.Status.Phase.Waiting() {
			waiting++
		}
		stalled := meta.FindStatusCondition(of.Status.Conditions, v1alpha1.ConditionStalled)
		if stalled == nil || stalled.Status != metav1.ConditionTrue {
			continue
		}
		if bad++; bad <= most {
			target := strings.ToLower(string(of.Spec.TargetRef.Kind)) + "/" + of.Spec.TargetRef.Name
			p.found(Warning, fmt.Sprintf("kubectl kick explain %s -n %s", target, of.Namespace),
				"%s in namespace %s, %s: %s", target, of.Namespace, stalled.Reason, stalled.Message)
		}
	}
	if bad > most {
		p.found(Warning, "kubectl kick status -A", "%d more need somebody's help", bad-most)
	}
	if bad == 0 {
		p.ok("none needs help; waiting: %d", waiting)
	}
}
