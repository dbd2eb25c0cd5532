package doctor_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/version"
	fakediscovery "k8s.io/client-go/discovery/fake"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/kubectl/crdschema"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
	"github.com/kick-dev/kick/internal/testing/golden"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

const kickNamespace = "kick-system"

// fakeCluster is a fake cluster. Each case breaks one part of a healthy cluster.
type fakeCluster struct {
	objects   []client.Object
	version   string
	resources []*metav1.APIResourceList
	// denied are the permissions that KICK's account lacks, and forbiddenKinds the kinds that the user may not read.
	denied         map[string]bool
	forbiddenKinds map[string]bool
	// probeErr is the API server's response to the dry run of an invalid policy.
	probeErr error
	// earlierProbeErrs come before probeErr, one for each dry run.
	earlierProbeErrs []error
	// serviceAccountErr is the response to the dry runs as KICK's account, which the user may impersonate unless noImpersonation is set.
	serviceAccountErr error
	noImpersonation   bool
	// crd is changed before it is returned.
	crd           func(*unstructured.Unstructured)
	noCertManager bool
	// memory is what the Metrics API says of each Pod's container manager, empty if the API is absent.
	memory string
}

func caCertificate(t *testing.T, until time.Time) []byte {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: noon.AddDate(-1, 0, 0), NotAfter: until, IsCA: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func named[T client.Object](object T, namespace, name string) T {
	object.SetNamespace(namespace)
	object.SetName(name)
	return object
}

func healthy(t *testing.T) *fakeCluster {
	t.Helper()
	replicas := int32(2)
	manager := named(&appsv1.Deployment{}, kickNamespace, "kick")
	manager.Labels = map[string]string{"helm.sh/chart": "kick-0.1.0"} // The others have what nameOverride says.
	manager.Spec.Replicas = &replicas
	manager.Spec.Template.Spec.ServiceAccountName = "kick"
	manager.Spec.Template.Spec.Containers = []corev1.Container{{
		Name: "manager", Image: "ghcr.io/kick-dev/kick:1.2.3", Args: []string{"--leader-elect=true", "--webhook=true"},
	}}
	manager.Status.ReadyReplicas = 2
	holder := "kick-7d4b_uid"
	renewed := metav1.NewMicroTime(noon.Add(-2 * time.Second))
	lease := named(&coordinationv1.Lease{}, kickNamespace, "kick")
	lease.Spec = coordinationv1.LeaseSpec{HolderIdentity: &holder, RenewTime: &renewed}
	registration := named(&admissionregistrationv1.ValidatingWebhookConfiguration{}, "", "kick")
	bundle := caCertificate(t, noon.AddDate(9, 0, 0))
	for _, name := range []string{"kickpolicy.kick.dev", "kickrequest.kick.dev", "guard.kick.dev", "rollback.kick.dev"} {
		registration.Webhooks = append(registration.Webhooks, admissionregistrationv1.ValidatingWebhook{
			Name: name, ClientConfig: admissionregistrationv1.WebhookClientConfig{
				CABundle: bundle, Service: &admissionregistrationv1.ServiceReference{Namespace: kickNamespace, Name: "kick-webhook"},
			},
		})
	}
	mutating := named(&admissionregistrationv1.MutatingWebhookConfiguration{}, "", "kick")
	clientConfig := registration.Webhooks[0].ClientConfig
	mutating.Webhooks = []admissionregistrationv1.MutatingWebhook{{Name: "redirect.kick.dev", ClientConfig: clientConfig}, {Name: "sources.kick.dev", ClientConfig: clientConfig}}
	ledger := named(&v1alpha1.KickLedger{SourceNamespace: "shop"}, kickNamespace, "shop")
	ledger.Records = []v1alpha1.SourceRecord{{Kind: v1alpha1.Secret, Name: "db", Fingerprint: []byte("secret-digest")}}
	certificate := named(&certmanagerv1.Certificate{}, kickNamespace, "kick-webhook")
	certificate.Status.NotAfter = &metav1.Time{Time: noon.AddDate(0, 0, 56)}
	certificate.Status.Conditions = []certmanagerv1.CertificateCondition{{Type: certmanagerv1.CertificateConditionReady, Status: "True"}}
	return &fakeCluster{
		objects: []client.Object{
			manager, lease, registration, mutating, certificate, ledger, named(&corev1.Secret{}, kickNamespace, "kick-fingerprint-key"),
			named(&v1alpha1.KickPolicy{}, "shop", "web"), named(&corev1.Namespace{}, "", "shop"), named(&corev1.Namespace{}, "", "bank"),
		},
		version: "v1.37.2",
		resources: []*metav1.APIResourceList{{GroupVersion: "kick.dev/v1alpha1", APIResources: []metav1.APIResource{
			{Name: "clusterkickpolicies"}, {Name: "kickpolicies"}, {Name: "kickrequests"}, {Name: "kickledgers"}, {Name: "kicknotifications"},
		}}},
		denied: map[string]bool{}, forbiddenKinds: map[string]bool{},
		probeErr: errors.New(`admission webhook "kickpolicy.kick.dev" denied the request: KickPolicy.kick.dev "" is invalid`),

		serviceAccountErr: apierrors.NewForbidden(appsv1.Resource("deployments"), "kick",
			errors.New("ValidatingAdmissionPolicy 'kick-workloads' with binding 'kick-workloads' denied request: any words")),
	}
}

// get finds an object to break.
func get[T client.Object](h *fakeCluster) T {
	for _, object := range h.objects {
		if found, ok := object.(T); ok {
			return found
		}
	}
	panic("no such object")
}

func removeObject[T client.Object](h *fakeCluster) {
	h.objects = slices.DeleteFunc(h.objects, func(object client.Object) bool { _, ok := object.(T); return ok })
}

func (h *fakeCluster) input(t *testing.T) doctor.Input {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, certmanagerv1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	c := interceptor.NewClient(fake.NewClientBuilder().WithScheme(scheme).WithObjects(h.objects...).Build(), interceptor.Funcs{
		Create: h.create, Get: h.get, List: h.list,
	})
	discovery := &fakediscovery.FakeDiscovery{Fake: &clienttesting.Fake{Resources: h.resources},
		FakedServerVersion: &version.Info{GitVersion: h.version}}
	return doctor.Input{
		Client: c, Discovery: discovery, Namespace: kickNamespace, Version: "v1.2.3", Now: func() time.Time { return noon },
		Impersonate: func(string) (client.Client, error) { return h.asAccount(t, c), nil },
	}
}

func (h *fakeCluster) create(_ context.Context, _ client.WithWatch, object client.Object, _ ...client.CreateOption) error {
	switch o := object.(type) {
	case *authorizationv1.SubjectAccessReview:
		a := o.Spec.ResourceAttributes
		o.Status.Allowed = !h.denied[a.Verb+" "+a.Resource]
		return nil
	case *authorizationv1.SelfSubjectAccessReview:
		o.Status.Allowed = !h.noImpersonation
		return nil
	default:
		if _, isPolicy := o.(*v1alpha1.KickPolicy); isPolicy && len(h.earlierProbeErrs) > 0 {
			err := h.earlierProbeErrs[0]
			h.earlierProbeErrs = h.earlierProbeErrs[1:]
			return err
		}
		return h.probeErr
	}
}

func (h *fakeCluster) forbidden(kind string) error {
	if !h.forbiddenKinds[kind] {
		return nil
	}
	return apierrors.NewForbidden(schema.GroupResource{Resource: kind}, "", errors.New("not for you"))
}

func (h *fakeCluster) get(
	ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption,
) error {
	if err := h.forbidden(kindOf(object)); err != nil {
		return err
	}
	found, ok := object.(*unstructured.Unstructured)
	if !ok {
		return c.Get(ctx, key, object, options...)
	}
	if found.GetKind() == "PodMetrics" && h.memory != "" {
		found.Object["containers"] = []any{
			map[string]any{"name": "proxy", "usage": map[string]any{"memory": "9Gi"}},
			map[string]any{"name": "manager", "usage": map[string]any{"memory": h.memory}},
		}
		return nil
	}
	for _, crd := range installedCRDs() {
		if crd.Name == key.Name {
			var err error
			found.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(&crd)
			if h.crd != nil {
				h.crd(found)
			}
			return err
		}
	}
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

var installedCRDs = sync.OnceValue(crdschema.CRDs)

func (h *fakeCluster) list(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
	if err := h.forbidden(kindOf(list)); err != nil {
		return err
	}
	if kind, err := c.GroupVersionKindFor(list); err == nil && kind.Group == v1alpha1.GroupVersion.Group && h.resources == nil {
		return &meta.NoKindMatchError{GroupKind: kind.GroupKind(), SearchedVersions: []string{kind.Version}}
	}
	if _, certificates := list.(*certmanagerv1.CertificateList); certificates && h.noCertManager {
		return &meta.NoKindMatchError{}
	}
	return c.List(ctx, list, options...)
}

func kindOf(object runtime.Object) string {
	switch object.(type) {
	case *appsv1.DeploymentList:
		return "deployments"
	case *v1alpha1.ClusterKickPolicyList:
		return "clusterkickpolicies"
	case *v1alpha1.KickLedgerList:
		return "kickledgers"
	case *admissionregistrationv1.ValidatingWebhookConfigurationList:
		return "webhooks"
	case *metav1.PartialObjectMetadata:
		return "secrets"
	case *unstructured.Unstructured:
		return "crds"
	default:
		return ""
	}
}

var cases = map[string]struct {
	breaks     func(*testing.T, *fakeCluster)
	hasProblem bool
	// says lists phrases that the text must contain, including the fix.
	says []string
}{
	"healthy":       {func(*testing.T, *fakeCluster) {}, false, []string{"0 problems", "kick-7d4b is the leader"}},
	"an old server": {func(_ *testing.T, h *fakeCluster) { h.version = "v1.29.4" }, true, []string{"needs 1.30 or newer", "upgrade the cluster"}},
	"no CRDs":       {func(_ *testing.T, h *fakeCluster) { h.resources = nil }, true, []string{"kickrequests.kick.dev is not installed", "install the CRDs"}},
	"another schema": {func(_ *testing.T, h *fakeCluster) {
		h.crd = func(crd *unstructured.Unstructured) {
			versions, _, _ := unstructured.NestedSlice(crd.Object, "spec", "versions")
			versions[0].(map[string]any)["schema"] = map[string]any{}
			_ = unstructured.SetNestedSlice(crd.Object, versions, "spec", "versions")
		}
	}, false, []string{"a different schema", "helm upgrade also updates the CRDs"}},
	"no manager":  {func(_ *testing.T, h *fakeCluster) { removeObject[*appsv1.Deployment](h) }, true, []string{"KICK is not installed", "helm install kick"}},
	"uninstalled": {func(_ *testing.T, h *fakeCluster) { h.objects = nil }, true, []string{" 1 problem,"}},
	"elsewhere":   {func(_ *testing.T, h *fakeCluster) { get[*appsv1.Deployment](h).Namespace = "tools" }, true, []string{"it is installed in namespace tools", "--kick-namespace"}},
	"no replica":  {func(_ *testing.T, h *fakeCluster) { get[*appsv1.Deployment](h).Status.ReadyReplicas = 0 }, true, []string{"0/2 replicas", "describe pods"}},
	"another name": {func(_ *testing.T, h *fakeCluster) {
		get[*appsv1.Deployment](h).Spec.Template.Labels = map[string]string{"app.kubernetes.io/name": "restarter"} // by nameOverride
		get[*appsv1.Deployment](h).Status.ReadyReplicas = 0
		removeObject[*coordinationv1.Lease](h)
	}, true, []string{"describe pods -l app.kubernetes.io/name=restarter", "logs -l app.kubernetes.io/name=restarter"}},
	"one replica": {func(_ *testing.T, h *fakeCluster) { get[*appsv1.Deployment](h).Status.ReadyReplicas = 1 }, false, []string{"1/2 replicas"}},
	"no leader":   {func(_ *testing.T, h *fakeCluster) { removeObject[*coordinationv1.Lease](h) }, true, []string{"no leader has been elected", "logs"}},
	"a leader gone": {func(_ *testing.T, h *fakeCluster) {
		get[*coordinationv1.Lease](h).Spec.RenewTime = &metav1.MicroTime{Time: noon.Add(-time.Minute)}
	}, true, []string{"there is no leader", "1m0s ago"}},
	"a handover": {func(_ *testing.T, h *fakeCluster) {
		get[*coordinationv1.Lease](h).Spec.HolderIdentity = new("")
	}, false, []string{"has just stepped down"}},
	"a missing permission": {func(_ *testing.T, h *fakeCluster) { h.denied["patch deployments"] = true }, true, []string{"lacks the permission to patch deployments.apps", "restore KICK's RBAC roles"}},
	"no registration": {func(_ *testing.T, h *fakeCluster) {
		removeObject[*admissionregistrationv1.ValidatingWebhookConfiguration](h)
		removeObject[*admissionregistrationv1.MutatingWebhookConfiguration](h)
		h.probeErr = nil
	}, true, []string{"guard.kick.dev is not registered", "does not call KICK's policy webhook", "restore the webhook configurations"}},
	"no answer": {func(_ *testing.T, h *fakeCluster) {
		h.probeErr = errors.New(`failed calling webhook "kickpolicy.kick.dev": x509: certificate signed by unknown authority`)
	}, true, []string{"cannot call KICK's webhooks", "trusts the webhook certificate"}},
	"no CA": {func(_ *testing.T, h *fakeCluster) {
		for i := range get[*admissionregistrationv1.ValidatingWebhookConfiguration](h).Webhooks {
			get[*admissionregistrationv1.ValidatingWebhookConfiguration](h).Webhooks[i].ClientConfig.CABundle = nil
		}
	}, true, []string{"has no CA", "cainjector"}},
	"an expired CA": {func(t *testing.T, h *fakeCluster) {
		for i := range get[*admissionregistrationv1.ValidatingWebhookConfiguration](h).Webhooks {
			get[*admissionregistrationv1.ValidatingWebhookConfiguration](h).Webhooks[i].ClientConfig.CABundle = caCertificate(t,
				noon.AddDate(0, 0, -1))
		}
	}, true, []string{"expired on 2026-08-05", "replace it"}},
	"a certificate that expires soon": {func(_ *testing.T, h *fakeCluster) {
		get[*certmanagerv1.Certificate](h).Status.NotAfter.Time = noon.AddDate(0, 0, 4)
	}, false, []string{"expires soon, on 2026-08-10"}},
	"a certificate not ready": {func(_ *testing.T, h *fakeCluster) {
		ready := &get[*certmanagerv1.Certificate](h).Status.Conditions[0]
		ready.Status = "False"
		ready.Message = "the Issuer is missing"
	}, true, []string{"not ready: the Issuer is missing", "describe certificate kick-webhook"}},
	"an own certificate": {func(_ *testing.T, h *fakeCluster) { h.noCertManager = true }, false, []string{"you provide the webhook certificate"}},
	"a webhook that blocks cert-manager": {func(_ *testing.T, h *fakeCluster) {
		fail := admissionregistrationv1.Fail
		for i := range get[*admissionregistrationv1.ValidatingWebhookConfiguration](h).Webhooks {
			hook := &get[*admissionregistrationv1.ValidatingWebhookConfiguration](h).Webhooks[i]
			hook.FailurePolicy = &fail
			hook.NamespaceSelector = registration.NamespaceSelector(hook.Name, kickNamespace)
		}
	}, false, []string{"rollout restart in namespace cert-manager", "webhook.guard.excludedNamespaces"}},
	"no webhooks": {func(_ *testing.T, h *fakeCluster) {
		get[*appsv1.Deployment](h).Spec.Template.Spec.Containers[0].Args = []string{"--webhook=false"}
	}, false, []string{"webhooks are disabled", "webhook.enabled: true"}},
	"a tool that is not there": {func(_ *testing.T, h *fakeCluster) {
		get[*v1alpha1.KickPolicy](h).Spec.GitOps.Provider = v1alpha1.ProviderFlux
	},
		true, []string{"the CRDs of Flux are not installed", "shop/web", "provider of the policy to None"}},
	"neither tool": {func(_ *testing.T, h *fakeCluster) {
		get[*v1alpha1.KickPolicy](h).Spec.GitOps.Provider = v1alpha1.ProviderAuto
	},
		true, []string{"neither Argo CD nor Flux"}},
	"an invalid policy": {func(_ *testing.T, h *fakeCluster) {
		get[*v1alpha1.KickPolicy](h).Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionStalled,
			Status: metav1.ConditionTrue, Reason: "ScheduleInvalid", Message: "bad cron"}}
	}, true, []string{"shop/web, ScheduleInvalid: bad cron", "kubectl kick preview"}},
	"a policy with oversights": {func(_ *testing.T, h *fakeCluster) {
		get[*v1alpha1.KickPolicy](h).Status.Conditions = []metav1.Condition{
			{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue, Reason: v1alpha1.ReasonNothingSelected, Message: "a typo"},
			{Type: v1alpha1.ConditionSelectorsMatch, Status: metav1.ConditionFalse, Reason: v1alpha1.ReasonNothingSelected, Message: "a typo"},
			{Type: v1alpha1.ConditionScheduleCurrent, Status: metav1.ConditionFalse, Reason: v1alpha1.ReasonWindowOver, Message: "an old freeze"},
		}
		ambiguous := v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "@daily", Duration: "1h", TimeZone: "EST"}
		get[*v1alpha1.KickPolicy](h).Spec.Schedule.Windows = []v1alpha1.Window{ambiguous}
	}, false, []string{`timeZone "EST"`, "shop/web, NothingSelected: a typo", "shop/web, WindowOver: an old freeze"}},
	"a policy elsewhere": {func(_ *testing.T, h *fakeCluster) {
		get[*appsv1.Deployment](h).Spec.Template.Spec.Containers[0].Args = []string{"--watch-namespaces=bank"}
	}, false, []string{"that it does not watch: KickPolicy shop/web", "watchNamespaces"}},
	"a policy at home": {func(_ *testing.T, h *fakeCluster) {
		get[*appsv1.Deployment](h).Spec.Template.Spec.Containers[0].Args = []string{"--watch-namespaces=shop"}
		misplaced := named(&v1alpha1.KickPolicy{}, kickNamespace, "web")
		misplaced.Status.Conditions = []metav1.Condition{{
			Type: v1alpha1.ConditionStalled, Status: metav1.ConditionTrue, Reason: v1alpha1.ReasonReservedNamespace,
			Message: "move the policy",
		}}
		h.objects = append(h.objects, misplaced)
	}, true, []string{"kick-system/web, ReservedNamespace: move the policy"}},
	"no policy": {func(_ *testing.T, h *fakeCluster) { removeObject[*v1alpha1.KickPolicy](h) }, false, []string{"no policy exists"}},
	"a request to help": {func(_ *testing.T, h *fakeCluster) {
		request := named(&v1alpha1.KickRequest{}, "shop", "deployment-web")
		request.Spec.TargetRef = v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: "web"}
		request.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionStalled, Status: metav1.ConditionTrue,
			Reason: "MissingSource", Message: "no Secret tls"}}
		h.objects = append(h.objects, request)
	}, false, []string{"deployment/web in namespace shop, MissingSource", "kubectl kick explain deployment/web -n shop"}},
	"little to see": {func(_ *testing.T, h *fakeCluster) {
		h.forbiddenKinds = map[string]bool{"deployments": true, "kickledgers": true, "webhooks": true, "secrets": true, "crds": true}
	}, false, []string{"you do not have the permission", "as an administrator"}},
}

func TestTheDoctor(t *testing.T) {
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			h := healthy(t)
			tc.breaks(t, h)
			results := doctor.Run(t.Context(), h.input(t))
			var out strings.Builder
			if err := doctor.WriteText(&out, results); err != nil {
				t.Fatal(err)
			}
			golden.Compare(t, strings.ReplaceAll(name, " ", "-"), out.String())
			if doctor.HasProblem(results) != tc.hasProblem {
				t.Errorf("has a problem: %v, want %v\n%s", doctor.HasProblem(results), tc.hasProblem, &out)
			}
			for _, text := range tc.says {
				if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), text) {
					t.Errorf("does not say %q:\n%s", text, &out)
				}
			}
			for _, result := range results {
				if result.Status == doctor.Problem && result.Fix == "" {
					t.Errorf("no fix for %+v", result)
				}
			}
			if strings.Contains(out.String(), "digest") {
				t.Error("a digest is shown")
			}
		})
	}
}
