package webhooks

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

func TestTheRestartRoleWritesNoMetadataThatHasAnEffect(t *testing.T) {
	one := func(key string) map[string]string { return map[string]string{key: "true"} }
	own := metav1.OwnerReference{APIVersion: target.APIVersion, Kind: string(target.Kind), Name: target.Name, UID: target.UID}
	for name, tc := range map[string]struct {
		metadata metav1.ObjectMeta
		dryRun   bool
		denied   string
	}{
		"a dangling owner":                   {metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{UID: "gone"}}}, false, "ownerReferences"},
		"the workload as owner":              {metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{own}}, false, ""},
		"a finalizer":                        {metav1.ObjectMeta{Finalizers: []string{"example.com/keep"}}, false, "finalizers"},
		"a label":                            {metav1.ObjectMeta{Labels: one("app.kubernetes.io/instance")}, false, "labels"},
		"the label against backups":          {metav1.ObjectMeta{Labels: one("velero.io/exclude-from-backup")}, false, ""},
		"a message that counts as sent":      {metav1.ObjectMeta{Annotations: one(v1alpha1.NotificationRecordPrefix + "chat")}, false, "annotations"},
		"a redirect that counts as accepted": {metav1.ObjectMeta{Annotations: one(restartannotation.RedirectKey)}, false, "annotations"},
		"the annotation of kubectl apply":    {metav1.ObjectMeta{Annotations: one(corev1.LastAppliedConfigAnnotation)}, false, ""},
		"the annotation of wait":             {metav1.ObjectMeta{Annotations: one(registration.SourcesAnnotation)}, true, ""},
		"that annotation, stored":            {metav1.ObjectMeta{Annotations: one(registration.SourcesAnnotation)}, false, "annotations"},
	} {
		marked := manualRequest(func(r *v1alpha1.KickRequest) {
			tc.metadata.Namespace = r.Namespace
			tc.metadata.Name = r.Name
			r.ObjectMeta = tc.metadata
		})
		for _, old := range []*v1alpha1.KickRequest{nil, manualRequest(nil)} {
			request := kickRequestWrite(t, old, marked)
			request.DryRun = &tc.dryRun
			got := requestHandler(t, denyAll, nil).Handle(t.Context(), request)
			if got.Allowed != (tc.denied == "") || !strings.Contains(got.Result.Message, tc.denied) {
				t.Errorf("%s, %s: allowed %v: %s", name, request.Operation, got.Allowed, got.Result.Message)
			}
		}
	}
}
