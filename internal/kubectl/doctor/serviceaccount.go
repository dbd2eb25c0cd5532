package doctor

import (
	"context"
	"strings"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

// checkServiceAccount makes dry runs as KICK's service account: writes that the chart's ValidatingAdmissionPolicies must refuse.
func checkServiceAccount(ctx context.Context, c *checker) {
	account := c.serviceAccountClient(ctx, "whether an admission policy restricts KICK's service account")
	if account == nil {
		return
	}
	manager := c.manager.Deployment
	otherAccount := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"template":{"spec":{"serviceAccountName":"kick-doctor"}}}}`))
	type dryRun struct {
		action string
		err    error
	}
	dryRuns := []dryRun{
		{"change a workload's Pod spec", account.Patch(ctx, manager.DeepCopy(), otherAccount)},
		{"create arbitrary Secrets", account.Create(ctx, &corev1.Secret{
			Namespace: c.Namespace, GenerateName: "kick-doctor-",
		})},
	}
	if c.manager.Argument(selfSignedFlag) != "" { // Otherwise RBAC does not let the account write the webhook configuration.
		dryRuns = append(dryRuns, dryRun{"rewrite KICK's webhook configuration", removeWebhooks(ctx, account, manager.Name)})
	}
	var refused, allowed []string
	for _, run := range dryRuns {
		if run.err == nil {
			allowed = append(allowed, run.action)
		} else if _, own := workload.OwnPolicyDenial(manager.Name, run.err); own {
			refused = append(refused, run.action)
		} else {
			c.report(Skipped, "", "cannot check whether KICK's service account can %s: the dry run failed: %v", run.action, run.err)
		}
	}
	if len(refused) > 0 {
		c.ok("as intended, KICK's service account cannot %s (tested with a dry run)", strings.Join(refused, ", or "))
	}
	if len(allowed) > 0 {
		cause := "the ValidatingAdmissionPolicy that restricts the account is missing or only warns"
		if c.manager.Watched() != nil {
			cause += "; with watchNamespaces, the chart does not install that policy by default"
		}
		c.report(Warning, "as a cluster administrator, run helm upgrade with the chart value admissionPolicy=Deny",
			"KICK's service account can %s: %s", strings.Join(allowed, ", and "), cause)
	}
}

// serviceAccountClient returns a client that makes dry runs as KICK's service account. It returns nil after recording why the subject
// cannot be checked.
func (c *checker) serviceAccountClient(ctx context.Context, subject string) client.Client {
	if c.manager == nil {
		c.skipForbidden("", "cannot check "+subject+": the check needs KICK's Deployment")
		return nil
	}
	// The new client replaces the user of --as, so that user's permission has to be checked first.
	review := &authorizationv1.SelfSubjectAccessReview{}
	review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{
		Verb: "impersonate", Resource: "serviceaccounts", Namespace: c.Namespace,
		Name: c.manager.Deployment.Spec.Template.Spec.ServiceAccountName,
	}
	if c.reportError(c.Client.Create(ctx, review), subject) {
		return nil
	}
	if !review.Status.Allowed {
		c.skipForbidden(askAdministrator, "cannot check "+subject+": you may not impersonate "+c.serviceAccountUser())
		return nil
	}
	account, err := c.Impersonate(c.serviceAccountUser())
	if c.reportError(err, subject) {
		return nil
	}
	return client.NewDryRunClient(account)
}

func removeWebhooks(ctx context.Context, account client.Client, name string) error {
	registration := &admissionregistrationv1.ValidatingWebhookConfiguration{}
	if err := account.Get(ctx, client.ObjectKey{Name: name}, registration); err != nil {
		return err
	}
	registration.Webhooks = nil
	return account.Update(ctx, registration)
}
