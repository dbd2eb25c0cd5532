package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/policy"
)

// watches reports whether KICK reads the policies of a namespace. It reads its own namespace too, to mark policies there as stalled.
func (p *Patient) watches(namespace string) bool {
	watched := p.arguments["watch-namespaces"]
	return watched == "" || namespace == p.Namespace || slices.Contains(strings.Split(watched, ","), namespace)
}

// storedPolicies lists the policies of both kinds. The check of the CRDs reports a missing kind of cluster policies.
func (p *Patient) storedPolicies(ctx context.Context) (stored []v1alpha1.Policy, listed bool) {
	stored, err := (&facts.Scopes{Cache: p.Client}).Stored(ctx, metav1.NamespaceAll)
	if meta.IsNoMatchError(err) || apierrors.IsForbidden(err) {
		stored, err = (&facts.Scopes{Cache: p.Client, Watched: []string{}}).Stored(ctx, metav1.NamespaceAll)
	}
	if err != nil {
		p.failed(err, "the policies of all namespaces")
	}
	return stored, err == nil
}

// nameOf puts the namespace before the name of a policy, or the kind if it has no namespace.
func nameOf(of v1alpha1.Policy) string {
	return cmp.Or(of.GetNamespace(), of.PolicyKind()) + "/" + of.GetName()
}

// policies looks for policies that a person has to mend.
func (p *Patient) policies(ctx context.Context) {
	stored, listed := p.storedPolicies(ctx)
	if !listed {
		return
	}
	bad, outside, inForce := 0, []string{}, map[string]int{}
	for _, of := range stored {
		switch stalled := meta.FindStatusCondition(of.State().Conditions, v1alpha1.ConditionStalled); {
		case of.GetNamespace() == "" && !p.watches(metav1.NamespaceAll):
			p.found(Warning, "install KICK without watchNamespaces, or write a KickPolicy in each namespace",
				"%s has no effect: KICK is installed for some namespaces only", nameOf(of))
		case !p.watches(of.GetNamespace()):
			outside = append(outside, nameOf(of))
		case stalled != nil && stalled.Status == metav1.ConditionTrue:
			bad++
			p.found(Problem, "mend the policy; kubectl kick preview -f checks it before",
				"%s, %s: %s", nameOf(of), stalled.Reason, stalled.Message)
		default:
			inForce[of.PolicyKind()]++
			p.oversights(nameOf(of), of.State().Conditions)
			p.clusterHold(of)
		}
	}
	if len(outside) > 0 {
		p.found(Warning, "add the namespace to the value watchNamespaces of the chart, unless another release works there",
			"in namespaces that this KICK does not work in: %d, the first is %s", len(outside), outside[0])
	}
	switch {
	case len(stored) == 0:
		p.found(Warning, "make a KickPolicy: kubectl kick preview -f shows what it would do", "there are none, so KICK does nothing")
	case bad == 0 && len(inForce) > 0:
		p.allInForce(inForce[v1alpha1.KindPolicy], inForce[v1alpha1.KindClusterPolicy])
	}
}

// clusterHold names a cluster policy that holds all its restarts. That is no fault, but it explains why nothing restarts.
func (p *Patient) clusterHold(of v1alpha1.Policy) {
	parsed, _ := policy.Parse(of) // A policy with errors is reported as stalled.
	switch freeze := parsed.Schedule.Freeze(p.Now()); {
	case !parsed.Cluster:
	case parsed.Suspended:
		p.ok("%s is suspended, so the restarts under it wait", nameOf(of))
	case freeze != "" && !parsed.DryRun:
		p.ok("%s is %s", nameOf(of), freeze)
	}
}

func (p *Patient) allInForce(own, cluster int) {
	switch {
	case cluster > 0:
		p.ok("in force: all of %d; ClusterKickPolicies among them: %d", own+cluster, cluster)
	case !p.watches(metav1.NamespaceAll):
		p.ok("in force: all of %d; KICK is installed for some namespaces only, so no ClusterKickPolicy applies", own)
	default:
		p.ok("in force: all of %d", own)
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
