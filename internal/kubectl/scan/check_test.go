package scan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestTheStateOfAPod(t *testing.T) {
	for name, tc := range map[string]struct {
		edits []edit
		want  State
		// last is the first word of the source's age, if the row is about it.
		last string
	}{
		"an environment":                      {nil, Old, "written"},
		"a subPath":                           {[]edit{mounts("password")}, Old, ""},
		"a whole volume":                      {[]edit{mounts("")}, PossiblyOld, ""},
		"a container that has restarted":      {[]edit{startedAt(300)}, PossiblyOld, ""},
		"a container that has yet to start":   {[]edit{func(f *fixture) { f.pod.Status.ContainerStatuses = nil }}, PossiblyOld, ""},
		"an init container":                   {[]edit{inInitContainer}, PossiblyOld, ""},
		"a sidecar":                           {[]edit{inInitContainer, asSidecar}, Old, ""},
		"a declared source":                   {[]edit{declaredOnly}, PossiblyOld, ""},
		"a terminating Pod":                   {[]edit{terminating}, Old, ""},
		"a Pod without a node":                {[]edit{func(f *fixture) { f.pod.Spec.NodeName = "" }}, UpToDate, ""},
		"a newer Pod":                         {[]edit{scheduled(201)}, UpToDate, ""},
		"a Pod of the second of the write":    {[]edit{scheduled(200)}, PossiblyOld, ""},
		"a Pod of the second of the creation": {[]edit{scheduled(200), func(f *fixture) { f.secret.CreationTimestamp = second(200) }}, UpToDate, ""},
		"a source that the Pod waited for":    {[]edit{startedAt(201), func(f *fixture) { f.secret.CreationTimestamp = second(200) }}, UpToDate, ""},
		"a recreated source":                  {[]edit{func(f *fixture) { f.secret.CreationTimestamp = second(200) }}, Old, ""},
		"a key of another manager":            {[]edit{readsKey("user")}, UpToDate, ""},
		"the written key":                     {[]edit{readsKey("password")}, Old, ""},
		"a key without a manager":             {[]edit{readsKey("token")}, Old, ""},
		"no managedFields":                    {[]edit{func(f *fixture) { f.secret.ManagedFields = nil }}, Unknown, "unknown"},
		"a deleted source":                    {[]edit{deleted}, Deleted, "missing"},
		"an absent optional source":           {[]edit{deleted, func(f *fixture) { f.pod.Spec.Containers[0].EnvFrom[0].SecretRef.Optional = new(true) }}, UpToDate, ""},

		"a change on record":                                {[]edit{managed}, Old, "changed"},
		"content from the first read":                       {[]edit{managed, firstRead}, Old, "written"},
		"content that KICK trusts":                          {[]edit{managed, firstRead, trusting}, Assumed, ""},
		"a change despite trust":                            {[]edit{managed, trusting}, Old, ""},
		"an ignored source":                                 {[]edit{managed, ignored}, Old, ""},
		"another key, with granularity Source":              {[]edit{managed, readsKey("user")}, Old, ""},
		"another key, with granularity Key":                 {[]edit{managed, readsKey("user"), func(f *fixture) { f.policy.Spec.Discovery.Granularity = v1alpha1.GranularityKey }}, UpToDate, ""},
		"another key, unmanaged":                            {[]edit{managed, readsKey("user"), unselected}, UpToDate, ""},
		"a recreated immutable source":                      {[]edit{managed, scheduled(300), func(f *fixture) { f.record.ImmutableRecreated = true }}, Assumed, ""},
		"a write that KICK has read":                        {[]edit{managed, scheduled(300), writtenAgain(400), recordedWrite("30", 400)}, UpToDate, "changed"},
		"a write that KICK has not recorded":                {[]edit{managed, scheduled(300), writtenAgain(400)}, Unknown, "changed"},
		"a label of another manager":                        {[]edit{managed, scheduled(300), writtenAgain(200), recordedWrite("30", 200)}, UpToDate, "changed"},
		"a source that is written all the time, for a wait": {[]edit{managed, scheduled(300), writtenAgain(999), recordedWrite("25", 996), waiting, awaited("25")}, UpToDate, ""},
		"a write without a timestamp while KICK is stopped": {[]edit{managed, scheduled(300), writtenAgain(200), stopped}, Unknown, ""},
		"that write while KICK is scaled to zero":           {[]edit{managed, scheduled(300), writtenAgain(200), stopped, switchedOff}, Assumed, ""},
		"a removal after a write, while KICK is stopped":    {[]edit{managed, scheduled(500), writtenAgain(400), keyRemoved, stopped}, Unknown, ""},
		"that removal while KICK is scaled to zero":         {[]edit{managed, scheduled(500), writtenAgain(400), keyRemoved, stopped, switchedOff}, Assumed, ""},
		"that removal, and a Pod from before the write":     {[]edit{managed, scheduled(300), writtenAgain(400), keyRemoved, stopped, switchedOff}, Old, ""},
		"that write alone":                                  {[]edit{managed, scheduled(500), writtenAgain(400), stopped, switchedOff}, UpToDate, ""},
		"a write without a timestamp after the policy":      {[]edit{managed, scheduled(300), writtenAgain(200), unselected}, Assumed, ""},
		"a key that only the Pod reads":                     {[]edit{managed, movedKey}, Old, ""},
		"that key, and a newer Pod":                         {[]edit{managed, movedKey, scheduled(300)}, UpToDate, ""},
		"that key, despite trust":                           {[]edit{managed, movedKey, trusting}, Old, ""},
		"that key, without the ledger":                      {[]edit{managed, movedKey, noLedger}, Old, ""},
		"a removal in another request":                      {[]edit{scheduled(300), removalRequested}, Old, "changed"},
		"that removal, and a key that stays":                {[]edit{scheduled(300), removalRequested, readsKey("user")}, UpToDate, ""},
		"a removal that the webhook reports":                {[]edit{managed, scheduled(300), webhookReturns(facts.SourceReadState{ReadVersion: "20", LastChange: at(400.5)})}, Old, "changed"},
		"a response that is behind":                         {[]edit{managed, scheduled(300), webhookReturns(facts.SourceReadState{ReadVersion: "19", ReadAt: at(200)})}, Unknown, ""},
		"a response without a new change":                   {[]edit{managed, scheduled(300), webhookReturns(facts.SourceReadState{ReadVersion: "20", LastChange: at(200.5)})}, UpToDate, ""},
		"no response":                                       {[]edit{managed, scheduled(300), webhookReturns(facts.SourceReadState{})}, Assumed, ""},
		"an absent optional source, for a wait":             {[]edit{deleted, waiting, func(f *fixture) { f.pod.Spec.Containers[0].EnvFrom[0].SecretRef.Optional = new(true) }}, Assumed, "missing"},
		"a start in the second of the creation, for a wait": {[]edit{scheduled(200), waiting, func(f *fixture) { f.secret.CreationTimestamp = second(200) }}, Assumed, ""},
		"a start after that second, for a wait":             {[]edit{scheduled(200), startedAt(201), waiting, func(f *fixture) { f.secret.CreationTimestamp = second(200) }}, UpToDate, ""},
		"the second of an unseen write, for a wait":         {[]edit{managed, firstRead, scheduled(200), waiting}, Assumed, ""},
		"after an unseen write, for a wait":                 {[]edit{managed, firstRead, scheduled(201), waiting}, UpToDate, ""},
		"an ephemeral container":                            {[]edit{ephemeral(corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: second(150)}})}, Old, ""},
		"an ephemeral container that has ended":             {[]edit{waiting, ephemeral(corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}})}, UpToDate, ""},
		"a source that a bare Pod declares": {[]edit{declaredOnly, func(f *fixture) {
			f.pod.OwnerReferences = nil
			f.pod.Annotations = f.web.Annotations
		}}, PossiblyOld, ""},
		"a write that KICK may not have read":                  {[]edit{managed, scheduled(300), writtenAgain(995)}, Unknown, ""},
		"a write without a timestamp":                          {[]edit{managed, scheduled(300), writtenAgain(200)}, Unknown, ""},
		"a write after the awaited one, while KICK is stopped": {[]edit{managed, scheduled(300), writtenAgain(400), awaited("20"), stopped}, Old, "written"},
		"a write after the awaited one":                        {[]edit{managed, scheduled(300), writtenAgain(200), awaited("20")}, UpToDate, ""},
		"a write while KICK is stopped":                        {[]edit{managed, scheduled(300), writtenAgain(400), stopped}, Old, "written"},
		"a write that KICK no longer follows":                  {[]edit{managed, scheduled(300), writtenAgain(400), unselected}, Old, "written"},
		"a write of an ignored source":                         {[]edit{managed, scheduled(300), writtenAgain(400), ignored}, Old, "written"},
		"KICK's restart in the second of a change":             {[]edit{managed, restartedByKick}, UpToDate, ""},
		"that restart, without the ledger":                     {[]edit{managed, restartedByKick, func(f *fixture) { f.record = nil }}, UpToDate, "written"},
		"that restart, and a terminating Pod":                  {[]edit{managed, restartedByKick, scheduled(100), terminating}, Old, ""},
		"a recreated immutable source, without the ledger": {[]edit{managed, restartedByKick, func(f *fixture) {
			f.record = nil
			f.secret.CreationTimestamp = second(200)
			f.secret.ManagedFields = []metav1.ManagedFieldsEntry{managedField("helm", 200, `{"f:immutable":{}}`)}
		}}, Assumed, ""},
		"a revert": {[]edit{managed, func(f *fixture) {
			f.pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
			f.record.Previous = sourcerecord.PreviousVersions{{Since: at(0), Until: at(150), Digest: []byte{1}}}
		}}, UpToDate, ""},
	} {
		t.Run(name, func(t *testing.T) {
			report := newFixture(tc.edits...).check()
			got := report.Sources[0]
			if got.State != tc.want || !strings.HasPrefix(got.Age(report.Now), tc.last) {
				t.Errorf("got %s, want %s %s: %+v", got.State, tc.want, tc.last, got)
			}
			if report.Verified() != (tc.want == UpToDate) {
				t.Errorf("verified: %t", report.Verified())
			}
		})
	}
}

// checkFirst ends a remedy that replaces the ready Pods of a managed workload, until Report.Advise has asked the gate.
const checkFirst = "; to see whether that is safe now, run: kubectl kick explain deployment/web -n shop"

func TestWhatWouldRestartThePods(t *testing.T) {
	for name, tc := range map[string]struct {
		edits         []edit
		summary, next string
	}{
		"no KICK":                       {nil, "nothing: KICK does not manage it", "kubectl rollout restart deployment/web -n shop"},
		"KICK":                          {[]edit{managed}, "KICK", "kubectl kick wait secret/db -n shop"},
		"a stopped KICK":                {[]edit{managed, stopped}, "nothing: KICK is not running", "kubectl kick doctor -n shop"},
		"a dry run":                     {[]edit{managed, func(f *fixture) { f.policy.Spec.DryRun = true }}, "nothing: its policy is in dry-run mode", "somebody has to restart the workload" + checkFirst},
		"a pause":                       {[]edit{managed, func(f *fixture) { f.web.Spec.Paused = true }}, "nothing: it is paused", "somebody has to resume the Deployment" + checkFirst},
		"an ignored source":             {[]edit{managed, ignored}, "nothing: the Secret has the label kick.dev/ignore", "kubectl kick restart deployment/web -n shop"},
		"a deleted source":              {[]edit{managed, deleted}, "nothing: the Secret is missing", "create secret/db with the values that are valid now; " + requeststatus.DropReference},
		"a terminating Pod":             {[]edit{terminating}, "the termination of its old Pods", "kubectl kick wait secret/db -n shop"},
		"a stalled request":             {[]edit{managed, stalled}, "nothing: KICK's restart is stalled (CanaryFailed)", "kubectl kick explain deployment/web -n shop"},
		"a key that only the Pod reads": {[]edit{managed, movedKey}, "nothing: KICK only tracks the keys that the current Pod template reads", "finish the rollout of deployment/web"},
		"a manual restart while KICK is stopped": {
			[]edit{managed, manuallyRequested, stopped}, "nothing: KICK is not running", "kubectl kick doctor -n shop",
		},
		"a manual restart, and an ignored source": {
			[]edit{managed, manuallyRequested, ignored}, "KICK (Pending)", "kubectl kick wait secret/db -n shop",
		},
		"a manual restart that overrides a suspension": {
			[]edit{managed, manuallyRequested, func(f *fixture) {
				f.policy.Spec.Suspend = true
				f.request.Spec.Manual.Override = true
				f.request.Spec.Manual.OverrideSuspend = []string{"KickPolicy/all"}
			}}, "KICK (Pending)", "kubectl kick wait secret/db -n shop",
		},
		"a correction for Pods that crash": {
			[]edit{managed, crashing, corrected},
			"KICK (PodsCrashing, but a newer change may fix the Pods)", "kubectl kick explain deployment/web -n shop",
		},
		"a newer change that only a running Pod lacks": {
			[]edit{managed, crashing, scheduled(210), corrected},
			"nothing: KICK's restart is stalled (PodsCrashing)", "kubectl kick explain deployment/web -n shop",
		},
		"an old Pod beside crashes, and no correction": {
			[]edit{managed, crashing, scheduled(100)},
			"nothing: KICK's restart is stalled (PodsCrashing)", "kubectl kick explain deployment/web -n shop",
		},
		"a Secret that no policy can follow, readable or not": {
			[]edit{managed, func(f *fixture) {
				f.forbiddenPolicyReads = []string{"ClusterKickPolicies"}
				f.withoutSecrets = true
			}},
			"nothing: KICK does not follow Secrets", "kubectl kick restart deployment/web -n shop",
		},
		"a Pod past its grace period": {[]edit{func(f *fixture) { f.pod.DeletionTimestamp = new(second(500)) }}, "nothing: a Pod is still terminating after its grace period",
			"check the node and the finalizers of pod/web-1"},
		"Strimzi": {[]edit{ownedBy("core.strimzi.io/v1", "StrimziPodSet", "kafka")}, "nothing: its own operator has to restart it",
			"kubectl annotate --overwrite strimzipodset.core.strimzi.io/kafka -n shop strimzi.io/manual-rolling-update=true"},
		"CloudNativePG": {[]edit{ownedBy("postgresql.cnpg.io/v1", "Cluster", "pg")}, "nothing: its own operator has to restart it",
			`kubectl annotate --overwrite cluster.postgresql.cnpg.io/pg -n shop kubectl.kubernetes.io/restartedAt="$(date -u +%FT%TZ)"`},
		"a name that is not fit for a command": {[]edit{ownedBy("postgresql.cnpg.io/v1", "Cluster", "a b")}, "nothing: KICK does not restart this kind of workload",
			"restart cluster/a b through its own controller, or delete its Pods"},
	} {
		report := newFixture(tc.edits...).check()
		if got := report.Sources[0].Consumers[0].Restart.short(); got != tc.summary || nextOf(report) != tc.next {
			t.Errorf("%s: got %q and %q", name, got, report.Next)
		}
	}
}

func TestATypoInADeclarationIsNoSuccess(t *testing.T) {
	report := newFixture(scheduled(300), func(f *fixture) { f.web.Annotations = map[string]string{sourceref.ExtraSources: "licence"} }).check()
	if report.Verified() || len(report.Warnings) != 1 {
		t.Errorf("%+v", report)
	}
}

func TestOneSourceDoesNotCrowdOutOthers(t *testing.T) {
	old := Result{State: PossiblyOld}
	consumers := slices.Repeat([]Consumer{{Result: old, Pods: []Pod{{Result: old}}}}, 100)
	report := &Report{Pods: 100}
	for _, name := range []string{"kube-root-ca.crt", "settings"} {
		report.Sources = append(report.Sources, Source{Kind: v1alpha1.ConfigMap, Name: name, State: PossiblyOld, Consumers: consumers})
	}
	report.sort()
	var out strings.Builder
	if err := report.WriteTable(&out, false); err != nil {
		t.Fatal(err)
	}
	if lines := strings.Split(out.String(), "\n"); !strings.Contains(lines[1], "settings") || !strings.Contains(lines[11], "kube-root") {
		t.Error(out.String())
	}
}

func TestTheTableHasTheWorstFirstAndALimit(t *testing.T) {
	report := &Report{Pods: 60}
	for n := range report.Pods {
		state := cmp.Or(map[int]State{59: Old}[n], PossiblyOld)
		pods := []Pod{{Name: "p", State: state}}
		report.Sources = append(report.Sources, Source{
			Namespace: fmt.Sprint("n", n), Kind: v1alpha1.Secret, Name: "db", State: state, Consumers: []Consumer{{Owner: "x/a\nNext: \x1b[2J", Result: pods[0].Result, Pods: pods}},
		})
	}
	report.sort()
	var out strings.Builder
	if err := report.WriteTable(&out, false); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(out.String(), "\n")
	if !strings.HasPrefix(lines[1], "n59 ") || !strings.Contains(lines[3+maxRows], "10 of secret/db") || strings.Contains(out.String(), "\x1b") {
		t.Error(out.String())
	}
}

func TestAnUnmountedVolumeHasItsOwnReason(t *testing.T) {
	report := newFixture(mounts(""), func(f *fixture) { f.pod.Spec.Containers[0].VolumeMounts = nil }).check()
	if got := report.Sources[0].Consumers[0].Result; got.State != PossiblyOld || !strings.Contains(got.Why, "no container mounts the volume") {
		t.Errorf("got %+v", got)
	}
}

func manuallyRequested(f *fixture) {
	manual := &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(at(900)), RequestedBy: "alice"}
	f.request = &v1alpha1.KickRequest{Spec: v1alpha1.KickRequestSpec{Manual: manual}}
}

// nextOf is the key next of JSON.
func nextOf(report *Report) string { return inJSON(report.Next) }

func inJSON(steps advice.Steps) string {
	text, _ := steps.MarshalText()
	return string(text)
}

func TestAWriteWithoutATimestampShowsInTheVersions(t *testing.T) {
	for podVersion, want := range map[string]State{"10": Assumed, "30": UpToDate} {
		f := newFixture(scheduled(300), func(f *fixture) { f.pod.ResourceVersion = podVersion })
		if got := f.check().Sources[0].State; got != want {
			t.Errorf("with a Pod of version %s beside a Secret of version 20: %s", podVersion, got)
		}
	}
}
