package doctor

import (
	"cmp"
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/policy"
)

// policies lists the policies of both kinds. The check of the CRDs reports a missing kind of cluster policies.
func (e *examination) policies(ctx context.Context) ([]v1alpha1.Policy, error) {
	stored, err := (&facts.Scopes{Cache: e.Client}).Stored(ctx, metav1.NamespaceAll)
	if meta.IsNoMatchError(err) || apierrors.IsForbidden(err) {
		stored, err = (&facts.Scopes{Cache: e.Client, Watched: []string{}}).Stored(ctx, metav1.NamespaceAll)
	}
	return stored, err
}

// policiesIn returns the policies that KICK applies in a namespace, and records a failure.
func (e *examination) policiesIn(ctx context.Context, namespace string) (policies []policy.Policy, read bool) {
	if policies, read = e.parsed[namespace]; read || !e.watches(namespace) {
		return policies, true
	}
	policies, err := (&facts.Scopes{Cache: e.Client, Reserved: e.Namespace}).Policies(ctx, namespace)
	if e.failed(err, "the policies of namespace "+namespace) {
		return nil, false
	}
	e.parsed[namespace] = policies
	return policies, true
}

// nameOf puts the namespace before the name of a policy, or the kind if it has no namespace.
func nameOf(of v1alpha1.Policy) string {
	return cmp.Or(of.GetNamespace(), of.PolicyKind()) + "/" + of.GetName()
}

// checkPolicies looks for policies that a person has to mend.
func checkPolicies(ctx context.Context, e *examination) {
	unseen := e.watches(metav1.NamespaceAll) && apierrors.IsForbidden(e.Client.List(ctx, &v1alpha1.ClusterKickPolicyList{}))
	if unseen {
		e.found(Unseen, e.manager.PolicyReaderRemedy(), "ClusterKickPolicies: you may not list them, so no check covers them")
	}
	stored, err := e.policies(ctx)
	if e.failed(err, "the policies of all namespaces") {
		return
	}
	bad, outside, inForce := 0, []string{}, map[string]int{}
	for _, of := range stored {
		switch stalled := meta.FindStatusCondition(of.State().Conditions, v1alpha1.ConditionStalled); {
		case of.GetNamespace() == "" && !e.watches(metav1.NamespaceAll):
			e.found(Warning, "install KICK without watchNamespaces, or write a KickPolicy in each namespace",
				"%s has no effect: KICK is installed for some namespaces only", nameOf(of))
		case !e.watches(of.GetNamespace()):
			outside = append(outside, nameOf(of))
		case stalled != nil && stalled.Status == metav1.ConditionTrue:
			bad++
			e.found(Problem, "mend the policy; kubectl kick preview -f checks it before",
				"%s, %s: %s", nameOf(of), stalled.Reason, stalled.Message)
		default:
			inForce[of.PolicyKind()]++
			checkOversights(e, nameOf(of), of.State().Conditions)
			reportClusterHold(e, of)
			if cluster, is := of.(*v1alpha1.ClusterKickPolicy); is && !cluster.Spec.DryRun {
				reportWaysAround(e, cluster)
			}
		}
	}
	if len(outside) > 0 {
		e.found(Warning, "add the namespace to the value watchNamespaces of the chart, unless another release works there",
			"in namespaces that this KICK does not work in: %d, the first is %s", len(outside), outside[0])
	}
	switch {
	case len(stored) == 0 && !unseen:
		e.found(Warning, "make a KickPolicy: kubectl kick preview -f shows what it would do", "there are none, so KICK does nothing")
	case bad == 0 && len(inForce) > 0:
		reportAllInForce(e, inForce[v1alpha1.KindPolicy], inForce[v1alpha1.KindClusterPolicy])
	}
}

// reportClusterHold names a cluster policy that holds all its restarts. That is no fault, but it explains why nothing restarts.
func reportClusterHold(e *examination, of v1alpha1.Policy) {
	parsed, _ := policy.Parse(of) // A policy with errors is reported as stalled.
	switch freeze := parsed.Schedule.Freeze(e.Now()); {
	case !parsed.Cluster:
	case parsed.Suspended:
		e.ok("%s is suspended, so the restarts under it wait", nameOf(of))
	case freeze != "" && !parsed.DryRun:
		e.ok("%s is %s", nameOf(of), freeze)
	}
}

// reportWaysAround says how a namespace can get past a cluster policy. An override that the writer has chosen is no warning.
func reportWaysAround(e *examination, of *v1alpha1.ClusterKickPolicy) {
	spec := &of.Spec
	windows := len(spec.Schedule.Windows) > 0
	if spec.Discovery == nil && (windows || spec.Suspend) {
		e.ok("%s has no discovery, so it reaches only workloads that another policy selects", nameOf(of))
	}
	const passes = "%s yields to an override that a RoleBinding can give, also by a wildcard or by cluster-admin"
	switch {
	case spec.OverrideRight == v1alpha1.OverrideInCluster:
	case spec.OverrideRight == v1alpha1.OverrideInNamespace:
		e.ok(passes, nameOf(of))
	case windows || spec.Restart.Canary > 0 || cmp.Or(spec.GitOps.Provider, v1alpha1.ProviderNone) != v1alpha1.ProviderNone:
		e.found(Warning, "set spec.overrideRight to Cluster, or to Namespace if that is meant", passes, nameOf(of))
	}
}

func reportAllInForce(e *examination, own, cluster int) {
	switch {
	case cluster > 0:
		e.ok("in force: all of %d; ClusterKickPolicies among them: %d", own+cluster, cluster)
	case !e.watches(metav1.NamespaceAll):
		e.ok("in force: all of %d; KICK is installed for some namespaces only, so no ClusterKickPolicy applies", own)
	default:
		e.ok("in force: all of %d", own)
	}
}

// oversightRemedies has a remedy for each reason that marks a valid policy as probably not meant that way.
var oversightRemedies = map[string]string{
	v1alpha1.ReasonNoWorkloads:     "deploy the workloads, or check the namespace of the policy",
	v1alpha1.ReasonNothingSelected: "mend the selector or add the labels; kubectl kick preview -f shows what a policy selects",
	v1alpha1.ReasonPodLabelsOnly:   "add the labels to the workloads themselves, if KICK should manage them",
	v1alpha1.ReasonWindowOver:      "edit spec.schedule.windows; kubectl kick calendar -f shows the result",
}

// checkOversights warns of selectors that miss and of windows that are over.
func checkOversights(e *examination, name string, conditions []metav1.Condition) {
	for _, condition := range conditions {
		if remedy := oversightRemedies[condition.Reason]; remedy != "" && condition.Type != v1alpha1.ConditionReady {
			e.found(Warning, remedy, "%s, %s: %s", name, condition.Reason, condition.Message)
		}
	}
}
