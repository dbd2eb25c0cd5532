package lean_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/lean"
)

// The integration tests make all their writes through this client, with answers in protobuf.
func TestAWriteTakesOnlyWhatTheServerAssigns(t *testing.T) {
	var asked string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var sent v1alpha1.KickRequest
		_ = json.NewDecoder(r.Body).Decode(&sent)
		asked = fmt.Sprint(r.Method, " ", r.URL, " ", sent.Kind, " ", strings.Contains(r.Header.Get("Accept"), "as=PartialObjectMetadata"))
		w.Header().Set("Content-Type", "application/json")
		if sent.ResourceVersion != "1" {
			w.WriteHeader(http.StatusConflict)
			_, _ = w.Write([]byte(`{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Conflict","code":409}`))
			return
		}
		_, _ = w.Write([]byte(`{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/v1","metadata":{"resourceVersion":"2"}}`))
	}))
	defer server.Close()
	writer, err := lean.Wrap(fake.NewFakeClient(), &rest.Config{Host: server.URL}, server.Client())
	if err != nil {
		t.Fatal(err)
	}
	request := &v1alpha1.KickRequest{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", ResourceVersion: "1"}}
	request.Status.Phase = v1alpha1.PhaseExecuting
	err = writer.Status().Update(t.Context(), request, client.FieldOwner("kick"))
	if want := "PUT /apis/kick.dev/v1alpha1/namespaces/shop/kickrequests/web/status?fieldManager=kick KickRequest true"; asked != want {
		t.Errorf("asked %q, want %q", asked, want)
	}
	if err != nil || request.ResourceVersion != "2" || request.Status.Phase != v1alpha1.PhaseExecuting {
		t.Errorf("got %+v with %v", request, err)
	}
	if err := writer.Status().Update(t.Context(), request); !apierrors.IsConflict(err) {
		t.Errorf("got %v, want the conflict", err)
	}
}
