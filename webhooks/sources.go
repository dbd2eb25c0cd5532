package webhooks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/webhooks/registration"
)

// +kubebuilder:webhook:path=/tell-sources,mutating=true,failurePolicy=fail,sideEffects=None,groups=kick.dev,resources=kickrequests,verbs=create;update,versions=v1alpha1,name=sources.kick.dev,admissionReviewVersions=v1,timeoutSeconds=10,matchPolicy=Equivalent

// sourcesPath is where the API server finds the sourcesTeller.
const sourcesPath = "/tell-sources"

// sourcesTeller tells kubectl kick wait how far KICK has read the sources of a workload. It answers in a dry run of the workload's
// request, so the user needs no right to Secrets or to the ledger.
type sourcesTeller struct {
	scopes *facts.Scopes
	ledger ledger.Follower
}

// Handle implements admission.Handler.
func (t *sourcesTeller) Handle(ctx context.Context, request admission.Request) admission.Response {
	asked, answered := &v1alpha1.KickRequest{}, &unstructured.Unstructured{}
	if err := errors.Join(json.Unmarshal(request.Object.Raw, asked), answered.UnmarshalJSON(request.Object.Raw)); err != nil {
		return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode the object: %w", err))
	}
	target := asked.Spec.TargetRef
	key := workload.Key{Namespace: request.Namespace, Kind: target.Kind, Name: target.Name}
	text, err := t.readings(ctx, key, asked.Annotations[registration.SourcesAnnotation])
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	annotate(answered, registration.SourcesAnnotation, string(text))
	return patched(request, answered)
}

// readings reads from the API server, because the caller may have changed a source a moment ago. The reading of the named source,
// such as secret/db, includes its record.
func (t *sourcesTeller) readings(ctx context.Context, key workload.Key, named string) ([]byte, error) {
	target, err := t.scopes.Workloads.Read(ctx, key)
	if target == nil {
		return nil, err
	}
	records, err := t.ledger.Snapshot(ctx, key.Namespace)
	if err != nil {
		return nil, err
	}
	live, scopes := t.scopes.Workloads.Live, *t.scopes
	scopes.Cache, scopes.Records = live, records
	unreadable := func(reference deps.Reference) bool { return scopes.WithoutSecrets && reference.Kind == v1alpha1.Secret }
	scopes.Sources = (&source.Snapshots{Live: live}).Of(ctx, key.Namespace, slices.DeleteFunc(target.References(), unreadable))
	readings, err := scopes.Readings(ctx, target)
	if err != nil {
		return nil, err
	}
	for i, reading := range readings {
		if reading.Source.Entry() == named && reading.Read != "" {
			readings[i].Record = records.Export(source.Key{Namespace: key.Namespace, Source: reading.Source})
		}
	}
	return json.Marshal(readings)
}
