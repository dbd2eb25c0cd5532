package apiserver

import (
	"net/http"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// newRESTClient returns a client for one of KICK's kinds, with its own rate limit. Its scheme lacks PartialObjectMetadata, so a response
// of any kind can be decoded into that type.
func newRESTClient(kind string, config *rest.Config, httpClient *http.Client) (rest.Interface, error) {
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return nil, err
	}
	config = rest.CopyConfig(config)
	config.WarningHandlerWithContext = log.NewKubeAPIWarningLogger(log.KubeAPIWarningLoggerOptions{})
	codecs := serializer.NewCodecFactory(scheme)
	return apiutil.RESTClientForGVK(v1alpha1.GroupVersion.WithKind(kind), true, false, config, codecs, httpClient)
}
