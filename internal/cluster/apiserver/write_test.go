package apiserver_test

import (
	"net/http"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/apiserver"
)

func TestAWriteAcceptsTheWholeObjectAsItsResponse(t *testing.T) {
	config, httpClient := respondingWith(t, http.StatusCreated, `{"apiVersion":"kick.dev/v1alpha1","kind":"KickRequest",
		"metadata":{"namespace":"shop","name":"web","uid":"1234","resourceVersion":"7"},"spec":{}}`)
	writer, err := apiserver.WithMetadataOnlyResponses(nil, config, httpClient)
	if err != nil {
		t.Fatal(err)
	}
	created := &v1alpha1.KickRequest{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"}}
	if err := writer.Create(t.Context(), created); err != nil || created.UID != "1234" || created.ResourceVersion != "7" {
		t.Errorf("got %+v, %v", created.ObjectMeta, err)
	}
}
