package workload

import (
	"context"
	"encoding/json"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// RevisionStamps returns the values of a template annotation in the workload's own revisions, from any writer. It skips unreadable
// revisions.
func (i *Inspection) RevisionStamps(ctx context.Context, annotation string) (stamps []string, err error) {
	add := func(annotations map[string]string) {
		if stamp, stamped := annotations[annotation]; stamped {
			stamps = append(stamps, stamp)
		}
	}
	var revisions appsv1.ControllerRevisionList
	if i.workload.kind.usesReplicaSets {
		err = i.listReplicaSets(ctx)
	} else {
		err = i.list(ctx, &revisions)
	}
	for j := range i.replicaSets {
		add(i.replicaSets[j].Spec.Template.Annotations)
	}
	for j := range revisions.Items {
		if metav1.IsControlledBy(&revisions.Items[j], i.workload.object) {
			add(revisionAnnotations(revisions.Items[j].Data.Raw))
		}
	}
	return stamps, err
}

// revisionAnnotations reads the annotations of the Pod template from the data of a ControllerRevision, which is a patch in JSON.
func revisionAnnotations(data []byte) map[string]string {
	var patch struct {
		Spec struct{ Template metav1.PartialObjectMetadata }
	}
	if err := json.Unmarshal(data, &patch); err != nil {
		return nil
	}
	return patch.Spec.Template.Annotations
}
