package workload

import (
	"context"
	"encoding/json"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Stamps returns the values of a template annotation in the workload's own revisions, from any writer. It skips unreadable revisions.
func (i *Inspection) Stamps(ctx context.Context, annotation string) ([]string, error) {
	if i.workload.kind.replicaSets {
		return i.replicaSetStamps(ctx, annotation)
	}
	var list appsv1.ControllerRevisionList
	if err := i.list(ctx, &list); err != nil {
		return nil, err
	}
	var stamps []string
	for j := range list.Items {
		if metav1.IsControlledBy(&list.Items[j], i.workload.object) {
			stamps = appendStamp(stamps, annotation, recorded(list.Items[j].Data.Raw))
		}
	}
	return stamps, nil
}

func (i *Inspection) replicaSetStamps(ctx context.Context, annotation string) ([]string, error) {
	if err := i.listReplicaSets(ctx); err != nil {
		return nil, err
	}
	var stamps []string
	for j := range i.replicaSets {
		stamps = appendStamp(stamps, annotation, i.replicaSets[j].Spec.Template.Annotations)
	}
	return stamps, nil
}

// recorded reads the annotations of the Pod template from the data of a ControllerRevision, which is a patch in JSON.
func recorded(data []byte) map[string]string {
	var patch struct {
		Spec struct{ Template metav1.PartialObjectMetadata }
	}
	if err := json.Unmarshal(data, &patch); err != nil {
		return nil
	}
	return patch.Spec.Template.Annotations
}

func appendStamp(stamps []string, annotation string, annotations map[string]string) []string {
	if stamp, stamped := annotations[annotation]; stamped {
		stamps = append(stamps, stamp)
	}
	return stamps
}
