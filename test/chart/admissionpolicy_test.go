package chart

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
)

func TestOneValueChoosesWhatTheAdmissionPoliciesDo(t *testing.T) {
	denying := []string{"kick-secrets [Deny Audit]", "kick-webhooks [Deny Audit]", "kick-workloads [Deny Audit]"}
	for values, want := range map[string][]string{
		``:                          denying,
		`admissionPolicy: null`:     denying, // The values of an older release lack the key.
		`admissionPolicy: Warn`:     {"kick-secrets [Warn Audit]", "kick-webhooks [Warn Audit]", "kick-workloads [Warn Audit]"},
		`admissionPolicy: None`:     nil,
		`webhook: {enabled: false}`: {"kick-secrets [Deny Audit]", "kick-workloads [Deny Audit]"},
		`watchNamespaces: [shop]`:   nil,
		`{watchNamespaces: [shop], admissionPolicy: Deny}`:     denying,
		`{watchNamespaces: [shop], certManager: {use: Never}}`: denying,
	} {
		t.Run(values, func(t *testing.T) {
			all := standard(values).mustRender(t)
			var got []string
			for _, o := range all {
				if policy, ok := o.(*admissionv1.ValidatingAdmissionPolicy); ok {
					binding := only(t, all, func(b *admissionv1.ValidatingAdmissionPolicyBinding) bool { return b.Spec.PolicyName == policy.Name })
					got = append(got, fmt.Sprint(policy.Name, " ", binding.Spec.ValidationActions))
				}
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestTheAdmissionPoliciesMatchTheReleasesOwnObjects(t *testing.T) {
	eachRelease(t, func(t *testing.T, r release, _ manifests) {
		r.values += "\nadmissionPolicy: Deny"
		all := r.mustRender(t)
		account := only(t, all, anyOf[*corev1.ServiceAccount])
		prefix := registration(t, all).Name
		specs := map[string]admissionv1.ValidatingAdmissionPolicySpec{}
		for _, kind := range []string{"workloads", "secrets", "webhooks"} {
			specs[kind] = only(t, all, func(p *admissionv1.ValidatingAdmissionPolicy) bool { return p.Name == prefix+"-"+kind }).Spec
			want := fmt.Sprintf(`== "system:serviceaccount:%s:%s"`, account.Namespace, account.Name)
			if got := specs[kind].MatchConditions[0].Expression; !strings.HasSuffix(got, want) {
				t.Errorf("the policy for %s matches %s, want %s", kind, got, want)
			}
			denial := specs[kind].Validations[0]
			if string(*denial.Reason) != "Forbidden" {
				t.Errorf("the policy for %s denies with %s: %s", kind, *denial.Reason, denial.Message)
			}
		}
		if got := specs["secrets"].MatchConstraints.NamespaceSelector.MatchLabels[corev1.LabelMetadataName]; got != r.home() {
			t.Errorf("Secrets are restricted in namespace %q, want %q", got, r.home())
		}
		if got := specs["webhooks"].MatchConstraints.ResourceRules[0].ResourceNames; !slices.Equal(got, []string{prefix}) {
			t.Errorf("the registrations %q are restricted, want %q", got, prefix)
		}
	})
}
