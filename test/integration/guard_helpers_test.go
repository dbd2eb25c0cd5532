//go:build cluster

package integration

import (
	"context"
	"fmt"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// nonExemptUser has every permission on workloads, and is not exempt from the guard webhook.
const nonExemptUser = "system:serviceaccount:argocd:argocd-server"

// as is a client of another user who may do everything.
func as(user string) client.Client {
	GinkgoHelper()
	return clientOf(bed.As(user, "system:masters"))
}

func clientOf(config *rest.Config) client.Client {
	GinkgoHelper()
	c, err := client.New(config, client.Options{Scheme: clientgoscheme.Scheme})
	Expect(err).NotTo(HaveOccurred())
	return c
}

// restartPatch is the patch of `kubectl rollout restart`, with a value of one's choice.
func restartPatch(value string) client.Patch {
	return client.RawPatch(types.StrategicMergePatchType, fmt.Appendf(nil,
		`{"spec": {"template": {"metadata": {"annotations": {%q: %q}}}}}`, v1alpha1.RestartedAtAnnotation, value))
}

// restartMethods are ways in which people and tools restart a workload. Each returns the API server's answer.
var restartMethods = map[string]func(ctx context.Context, w client.Object) error{
	"kubectl rollout restart": func(ctx context.Context, w client.Object) error {
		_, err := bed.Kubectl(ctx, "rollout", "restart", kubectlName(w), "-n", w.GetNamespace())
		return err
	},
	"the patch of a button": func(ctx context.Context, w client.Object) error {
		return as(nonExemptUser).Patch(ctx, copyOf(w), restartPatch("button"))
	},
	"server-side apply": func(ctx context.Context, w client.Object) error {
		manifest := rawManifest(fmt.Sprintf("apiVersion: apps/v1\nkind: %s\nmetadata: {name: %s, namespace: %s}\n"+
			"spec: {template: {metadata: {annotations: {%s: applied}}}}\n", kindOf(w), w.GetName(), w.GetNamespace(),
			v1alpha1.RestartedAtAnnotation))
		_, err := bed.Kubectl(ctx, "apply", "--server-side", "--force-conflicts", "-f", manifest)
		return err
	},
	"replacing the object": func(ctx context.Context, w client.Object) error {
		replaced := copyOf(w)
		if err := k8s.Get(ctx, client.ObjectKeyFromObject(w), replaced); err != nil {
			return err
		}
		replaced.SetResourceVersion("") // whatever its controller writes meanwhile
		metav1.SetMetaDataAnnotation(&templateOf(replaced).ObjectMeta, v1alpha1.RestartedAtAnnotation, "replaced")
		return k8s.Update(ctx, replaced)
	},
	"a Helm upgrade, which changes the image, too": func(ctx context.Context, w client.Object) error {
		return k8s.Patch(ctx, copyOf(w), client.RawPatch(types.StrategicMergePatchType, fmt.Appendf(nil,
			`{"spec": {"template": {"metadata": {"annotations": {%q: "upgraded"}}, "spec": {"containers": [{"name": "app", "image": "app:2"}]}}}}`,
			v1alpha1.RestartedAtAnnotation)), client.FieldOwner("helm"))
	},
	"a JSON patch": func(ctx context.Context, w client.Object) error {
		return k8s.Patch(ctx, copyOf(w), client.RawPatch(types.JSONPatchType, fmt.Appendf(nil,
			`[{"op": "add", "path": "/spec/template/metadata/annotations", "value": {%q: "added"}}]`, v1alpha1.RestartedAtAnnotation)))
	},
	"taking the label away in the same write": func(ctx context.Context, w client.Object) error {
		return k8s.Patch(ctx, copyOf(w), client.RawPatch(types.MergePatchType, fmt.Appendf(nil,
			`{"metadata": {"labels": {"app": null}}, "spec": {"template": {"metadata": {"annotations": {%q: "hidden"}}}}}`,
			v1alpha1.RestartedAtAnnotation)))
	},
	"a value that is no time": func(ctx context.Context, w client.Object) error {
		return k8s.Patch(ctx, copyOf(w), restartPatch("no time"))
	},
	"an empty value": func(ctx context.Context, w client.Object) error { return k8s.Patch(ctx, copyOf(w), restartPatch("")) },
}

func copyOf(w client.Object) client.Object { return w.DeepCopyObject().(client.Object) }

func kubectlName(w client.Object) string {
	return strings.ToLower(string(kindOf(w))) + "/" + w.GetName()
}
