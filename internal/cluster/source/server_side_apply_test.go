package source_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields/managedfieldstest"
	"k8s.io/client-go/applyconfigurations"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
)

// Server-side apply records the fields as they were sent, so the manager owns stringData and not data.
func TestApplyingStringDataWritesContent(t *testing.T) {
	manager := managedfieldstest.NewTestFieldManager(
		applyconfigurations.NewTypeConverter(clientgoscheme.Scheme), schema.GroupVersionKind{Version: "v1", Kind: "Secret"})
	applied := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Secret", "metadata": map[string]any{"namespace": "shop", "name": "db"},
		"stringData": map[string]any{"password": "second"},
	}}
	if err := manager.Apply(applied, "helm", false); err != nil {
		t.Fatal(err)
	}
	written := metav1.NewTime(time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC))
	secret := source.Metadata(v1alpha1.Secret)
	secret.CreationTimestamp = metav1.NewTime(written.Add(-time.Hour))
	secret.ManagedFields = manager.ManagedFields()
	for i := range secret.ManagedFields {
		secret.ManagedFields[i].Time = &written
	}
	if got := source.LastWrite(secret); !got.Equal(written.Time) {
		t.Errorf("last write %s, want %s; owned: %s", got, written, secret.ManagedFields[0].FieldsV1)
	}
	if got := source.Writers(secret); got != "helm" {
		t.Errorf("writers %q", got)
	}
}
