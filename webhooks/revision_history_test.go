package webhooks

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

func TestAnOldStampIsAllowedButCannotBeReusedToRestart(t *testing.T) {
	const own, sibling, earlier, foreign = "2026-08-06T11:00:00.5Z", "2026-08-06T10:00:00.5Z", "2026-08-06T09:00:00.5Z", "2026-08-06T08:00:00.5Z"
	key := make([]byte, fingerprint.KeySize)
	stampedDeployment := func(name, stamp, manager string) *appsv1.Deployment {
		w := deploymentWithStamp(&stamp)
		w.Namespace = "staging"
		w.Name = name
		w.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: manager}
		return w
	}
	g := newGuard(t, interceptor.Funcs{}, managingPolicy(), stampedDeployment("canary", sibling, ""), stampedDeployment("applied", foreign, foreign),
		&corev1.Secret{Namespace: "kick-system", Name: ledger.KeySecret, Data: map[string][]byte{"key": key}},
		&v1alpha1.KickRequest{Namespace: "shop", Name: "deployment-other", Status: v1alpha1.KickRequestStatus{
			History: []v1alpha1.RestartRecord{{StartedAt: metav1.NewMicroTime(time.Date(2026, 8, 6, 9, 0, 0, 5e8, time.UTC))}},
		}})
	for name, tc := range map[string]struct {
		old, value      string
		forged, deploys bool
		want            rule
	}{
		"the overwritten value":                    {old: own, value: "git", want: ruleDisplaced},
		"by a forged record":                       {old: own, value: "git", forged: true, want: ruleForeignRestart},
		"in place of another overwritten value":    {old: "older", value: "git", want: ruleForeignRestart},
		"there too, with a new image":              {old: "older", value: "git", deploys: true, want: ruleDisplaced},
		"a new value with a new image":             {old: own, value: "new", deploys: true, want: ruleForeignRestart},
		"a sibling's stamp with a new image":       {old: own, value: sibling, deploys: true, want: ruleCopied},
		"a sibling's stamp alone":                  {old: own, value: sibling, want: ruleForeignRestart},
		"a stamp of the history with a new image":  {old: own, value: earlier, deploys: true, want: ruleCopied},
		"a stamp of the history alone":             {old: own, value: earlier, want: ruleForeignRestart},
		"a value like KICK's that another applied": {old: own, value: foreign, deploys: true, want: ruleForeignRestart},
	} {
		signer := key
		if tc.forged {
			signer = []byte("another")
		}
		record, err := restartannotation.Overwritten{}.With("older").With("git").Sign(signer, "shop/Deployment/web", own)
		if err != nil {
			t.Fatal(err)
		}
		old := deploymentWithStamp(&tc.old)
		updated := deploymentWithStamp(&tc.value)
		old.Annotations = map[string]string{restartannotation.OverwrittenKey: record}
		if tc.deploys {
			updated.Spec.Template.Spec.Containers = []corev1.Container{{Image: "app:2"}}
		}
		got := g.Handle(t.Context(), update(t, old, updated))
		if got.AuditAnnotations[auditRule] != string(tc.want) || got.Allowed == (tc.want == ruleForeignRestart) {
			t.Errorf("%s: allowed %v by %v, want %s: %v", name, got.Allowed, got.AuditAnnotations, tc.want, got.Result)
		}
		if !got.Allowed && strings.Contains(got.Result.Message, "guard: Redirect") != tc.deploys {
			t.Errorf("%s: the message is %q", name, got.Result.Message)
		}
	}
}
