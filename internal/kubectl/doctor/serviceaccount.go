package doctor

import (
	"context"
	"strings"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// checkServiceAccount makes dry runs as KICK's service account: writes that the chart's ValidatingAdmissionPolicies must refuse.
func checkServiceAccount(ctx context.Context, e *checker) {
	account := e.serviceAccountClient(ctx)
	if account == nil {
		return
	}
	manager := e.manager.Deployment
	otherAccount := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"template":{"spec":{"serviceAccountName":"kick-doctor"}}}}`))
	type dryRun struct {
		action string
		answer error
	}
	dryRuns := []dryRun{
		{"change a workload's Pod spec", account.Patch(ctx, manager.DeepCopy(), otherAccount)},
		{"create arbitrary Secrets", account.Create(ctx, &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: e.Namespace, GenerateName: "kick-doctor-"},
		})},
	}
	if e.manager.Argument(selfSignedFlag) != "" { // Otherwise RBAC does not let the account write the registration.
		dryRuns = append(dryRuns, dryRun{"rewrite KICK's webhook configuration", removeWebhooks(ctx, account, manager.Name)})
	}
	var refused, allowed []string
	for _, run := range dryRuns {
		switch {
		case run.answer == nil:
			allowed = append(allowed, run.action)
		case strings.Contains(run.answer.Error(), "denied request: KICK's service account may only"):
			refused = append(refused, run.action)
		default:
			e.report(Skipped, "", "cannot check whether KICK's service account can %s: the dry run failed: %v", run.action, run.answer)
		}
	}
	if len(refused) > 0 {
		e.ok("as intended, KICK's service account cannot %s (tested with a dry run)", strings.Join(refused, ", or "))
	}
	if len(allowed) > 0 {
		cause := "the ValidatingAdmissionPolicy that restricts the account is missing or only warns"
		if e.manager.Watched() != nil {
			cause += "; with watchNamespaces, the chart does not install that policy by default"
		}
		e.report(Warning, "as a cluster administrator, run helm upgrade with the chart value admissionPolicy=Deny",
			"KICK's service account can %s: %s", strings.Join(allowed, ", and "), cause)
	}
}

// serviceAccountClient returns a client that makes dry runs as KICK's service account. It returns nil after recording why there is none.
func (e *checker) serviceAccountClient(ctx context.Context) client.Client {
	const subject = "whether an admission policy restricts KICK's service account"
	if e.manager == nil {
		e.report(Skipped, "", "cannot check %s: the check needs KICK's Deployment", subject)
		return nil
	}
	// The new client replaces the user of --as, so that user's permission has to be checked first.
	review := &authorizationv1.SelfSubjectAccessReview{}
	review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{
		Verb: "impersonate", Resource: "serviceaccounts", Namespace: e.Namespace,
		Name: e.manager.Deployment.Spec.Template.Spec.ServiceAccountName,
	}
	if e.reportError(e.Client.Create(ctx, review), subject) {
		return nil
	}
	if !review.Status.Allowed {
		e.report(Skipped, "run kubectl kick doctor as an administrator", "cannot check %s: you may not impersonate %s", subject, e.serviceAccountUser())
		return nil
	}
	account, err := e.Impersonate(e.serviceAccountUser())
	if e.reportError(err, subject) {
		return nil
	}
	return client.NewDryRunClient(account)
}

func removeWebhooks(ctx context.Context, c client.Client, name string) error {
	registration := &admissionregistrationv1.ValidatingWebhookConfiguration{}
	if err := c.Get(ctx, client.ObjectKey{Name: name}, registration); err != nil {
		return err
	}
	registration.Webhooks = nil
	return c.Update(ctx, registration)
}
