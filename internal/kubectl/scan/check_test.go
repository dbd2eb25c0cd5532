package scan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

func at(seconds float64) time.Time {
	return time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC).Add(time.Duration(seconds * float64(time.Second)))
}

func second(n float64) metav1.Time { return metav1.NewTime(at(n)) }

// scene is a cluster without KICK at second 1000. The Secret db was created at 0 and written at 200. The Pod of the Deployment web
// has read it by envFrom since 100.
type scene struct {
	secret  *metav1.PartialObjectMetadata
	pod     *corev1.Pod
	web     *appsv1.Deployment
	kick    *installation.Manager
	policy  *v1alpha1.KickPolicy
	record  *observation.Record
	request *v1alpha1.KickRequest
	query   Query
	answers map[source.Key]facts.Reading
	// otherRequest belongs to another workload. template edits the Pod template, which is otherwise that of the Pod.
	otherRequest *v1alpha1.KickRequest
	template     func(*corev1.PodSpec)
	// target makes the Pod's owner from the Deployment, if it is of another kind.
	target func(*appsv1.Deployment) client.Object
	// others are further workloads, without Pods.
	others  []client.Object
	cluster *v1alpha1.ClusterKickPolicy
}

type edit func(*scene)

func managedField(manager string, when float64, fields string) metav1.ManagedFieldsEntry {
	return metav1.ManagedFieldsEntry{Manager: manager, Time: new(second(when)), FieldsV1: metav1.NewFieldsV1(fields)}
}

var db = corev1.LocalObjectReference{Name: "db"}

func newScene(edits ...edit) *scene {
	s := &scene{secret: source.Metadata(v1alpha1.Secret)}
	s.secret.ObjectMeta = metav1.ObjectMeta{
		Namespace: "shop", Name: "db", ResourceVersion: "20", CreationTimestamp: second(0),
		ManagedFields: []metav1.ManagedFieldsEntry{managedField("helm", 0, `{"f:data":{"f:user":{}}}`), managedField("vault", 200, `{"f:data":{"f:password":{}}}`)},
	}
	s.web = &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "web"},
		Status:     appsv1.DeploymentStatus{Replicas: 1, UpdatedReplicas: 1, AvailableReplicas: 1, ReadyReplicas: 1},
	}
	s.pod = &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web-1", UID: "pod"},
		Spec: corev1.PodSpec{NodeName: "node", Containers: []corev1.Container{
			{Name: "app", EnvFrom: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: db}}}},
		}},
	}
	for _, apply := range append([]edit{scheduled(100), ownedBy("apps/v1", "ReplicaSet", "set")}, edits...) {
		apply(s)
	}
	if s.web.Spec.Template.Spec = *s.pod.Spec.DeepCopy(); s.template != nil {
		s.template(&s.web.Spec.Template.Spec)
	}
	return s
}

// Get implements facts.Records.
func (s *scene) Get(source.Key) *observation.Record { return s.record }

func (s *scene) check() *Report {
	w, _ := workload.Of(s.web)
	if s.target != nil {
		w, _ = workload.Of(s.target(s.web))
	}
	i := &inventory{
		Cluster: &connection.Cluster{KickNamespace: "kick-system"}, query: s.query, now: at(1000), kick: s.kick, ledger: s,
		sources:   map[v1alpha1.SourceKind]metadataByName{v1alpha1.Secret: {}},
		workloads: []*workload.Workload{w}, setOwners: map[types.UID]*metav1.OwnerReference{"set": new(w.OwnerReference())},
		requests: map[types.UID]*v1alpha1.KickRequest{}, answers: s.answers,
	}
	for uid, request := range map[types.UID]*v1alpha1.KickRequest{"web": s.request, "other": s.otherRequest} {
		if request != nil {
			i.requests[uid] = request
		}
	}
	if s.secret != nil {
		i.sources[v1alpha1.Secret][types.NamespacedName{Namespace: "shop", Name: "db"}] = s.secret
	}
	if s.policy != nil {
		i.policies = []v1alpha1.Policy{s.policy}
	}
	if s.cluster != nil {
		i.policies, i.namespaceLabels = append(i.policies, s.cluster), map[string]labels.Set{"shop": {"stage": "prod"}}
	}
	for _, object := range s.others {
		other, _ := workload.Of(object)
		i.workloads = append(i.workloads, other)
	}
	i.addWorkloads()
	i.addPod(s.pod)
	return i.check()
}

func scheduled(when float64) edit {
	return func(s *scene) {
		s.pod.CreationTimestamp = second(when)
		startedAt(when)(s)
	}
}

func startedAt(when float64) edit {
	return func(s *scene) {
		running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: second(when)}}
		s.pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "app", State: running}}
	}
}

func ownedBy(version, kind, name string) edit {
	return func(s *scene) {
		s.pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: version, Kind: kind, Name: name, UID: types.UID(name), Controller: new(true)}}
	}
}

func mounts(subPath string) edit {
	return func(s *scene) {
		s.pod.Spec.Volumes = []corev1.Volume{{Name: "db", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "db"}}}}
		s.pod.Spec.Containers[0] = corev1.Container{Name: "app", VolumeMounts: []corev1.VolumeMount{{Name: "db", SubPath: subPath}}}
	}
}

func readsKey(key string) edit {
	return func(s *scene) {
		from := &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: db, Key: key}}
		s.pod.Spec.Containers[0] = corev1.Container{Name: "app", Env: []corev1.EnvVar{{ValueFrom: from}}}
	}
}

func inInitContainer(s *scene) {
	s.pod.Spec.InitContainers, s.pod.Spec.Containers = s.pod.Spec.Containers, []corev1.Container{{Name: "main"}}
	s.pod.Status.InitContainerStatuses, s.pod.Status.ContainerStatuses = s.pod.Status.ContainerStatuses, nil
}

func asSidecar(s *scene) {
	s.pod.Spec.InitContainers[0].RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
}

func declaredOnly(s *scene) {
	s.pod.Spec.Containers[0].EnvFrom, s.web.Annotations = nil, map[string]string{deps.ExtraSources: "secret/db"}
}

func deleted(s *scene)     { s.secret = nil }
func terminating(s *scene) { s.pod.DeletionTimestamp = new(second(1010)) }
func stopped(s *scene)     { s.kick.Deployment.Status.ReadyReplicas = 0 }
func unselected(s *scene)  { s.policy = nil }
func ignored(s *scene)     { s.secret.Labels = map[string]string{policy.IgnoreLabel: "true"} }
func trusting(s *scene)    { s.policy.Spec.Adoption = "Trust" }

// managed adds a KICK that has seen the change of the password.
func managed(s *scene) {
	s.kick = &installation.Manager{Deployment: &appsv1.Deployment{Status: appsv1.DeploymentStatus{ReadyReplicas: 1}}}
	s.policy = &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "all"}}
	s.record = &observation.Record{
		ResourceVersion: "20", ChangedAt: at(200.5), LastWrite: at(200), FirstSight: at(0), CreatedAt: at(0), Fingerprint: []byte{1},
		Keys: observation.KeysOf(observation.KeyRecord{Name: "user", ChangedAt: at(0)}, observation.KeyRecord{Name: "password", ChangedAt: at(200.5)}),
	}
}

func foundByKick(s *scene) { s.record.ChangedAt, s.record.FirstSight = at(200), at(200) }

func writtenAgain(when float64) edit {
	return func(s *scene) { s.secret.ResourceVersion, s.secret.ManagedFields[1].Time = "30", new(second(when)) }
}

func recordedWrite(when float64) edit {
	return func(s *scene) { s.record.ResourceVersion, s.record.LastWrite = "25", at(when) }
}

var dbInShop = source.Key{Namespace: "shop", Source: deps.Source{Kind: v1alpha1.Secret, Name: "db"}}

func waiting(s *scene)  { s.query = Query{Source: dbInShop.Source, WrittenBy: at(995)} }
func noLedger(s *scene) { s.record = nil }

// answered is a wait by a user who sees neither KICK nor its ledger.
func answered(reading facts.Reading) edit {
	return func(s *scene) {
		waiting(s)
		s.kick, s.record, s.answers = nil, nil, map[source.Key]facts.Reading{dbInShop: reading}
	}
}

func removalRequested(s *scene) {
	s.otherRequest = &v1alpha1.KickRequest{ObjectMeta: metav1.ObjectMeta{Namespace: "shop"}}
	s.otherRequest.Status.Causes = []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "db", ChangedAt: metav1.NewMicroTime(at(400.5))}}
}

// movedKey leaves the Pod with the password, in a rollout to a template that reads only the user.
func movedKey(s *scene) {
	readsKey("password")(s)
	s.policy.Spec.Discovery.Granularity, s.web.Status.UpdatedReplicas = v1alpha1.GranularityKey, 0
	s.template = func(spec *corev1.PodSpec) { spec.Containers[0].Env[0].ValueFrom.SecretKeyRef.Key = "user" }
}

func ephemeral(state corev1.ContainerState) edit {
	return func(s *scene) {
		debug := corev1.EphemeralContainerCommon{Name: "debug", EnvFrom: s.pod.Spec.Containers[0].EnvFrom}
		s.pod.Spec.Containers[0].EnvFrom, s.pod.Spec.EphemeralContainers = nil, []corev1.EphemeralContainer{{EphemeralContainerCommon: debug}}
		s.pod.Status.EphemeralContainerStatuses = []corev1.ContainerStatus{{Name: "debug", State: state}}
	}
}

func stalled(s *scene) {
	s.request = &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Conditions: []metav1.Condition{
		{Type: v1alpha1.ConditionReady, Reason: v1alpha1.ReasonCanaryFailed}, {Type: v1alpha1.ConditionStalled, Status: metav1.ConditionTrue},
	}}}
}

// restartedByKick adds a restart in the second of the change, whose request is yet to end.
func restartedByKick(s *scene) {
	stamp := at(200.6).Format(time.RFC3339Nano)
	scheduled(200)(s)
	s.web.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: stamp}
	s.request = &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseExecuting, CurrentRollout: &v1alpha1.Rollout{
		Stamp: stamp, Issued: true, Covers: []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "db", ChangedAt: metav1.NewMicroTime(at(200.5))}},
	}}}
}

func TestTheStateOfAPod(t *testing.T) {
	for name, tc := range map[string]struct {
		edits []edit
		want  State
		// last is the first word of the source's age, if the row is about it.
		last string
	}{
		"an environment":                      {nil, Old, "written"},
		"a subPath":                           {[]edit{mounts("password")}, Old, ""},
		"a whole volume":                      {[]edit{mounts("")}, PerhapsOld, ""},
		"a container that has restarted":      {[]edit{startedAt(300)}, PerhapsOld, ""},
		"a container that has yet to start":   {[]edit{func(s *scene) { s.pod.Status.ContainerStatuses = nil }}, PerhapsOld, ""},
		"an init container":                   {[]edit{inInitContainer}, PerhapsOld, ""},
		"a sidecar":                           {[]edit{inInitContainer, asSidecar}, Old, ""},
		"a declared source":                   {[]edit{declaredOnly}, PerhapsOld, ""},
		"a terminating Pod":                   {[]edit{terminating}, Old, ""},
		"a Pod without a node":                {[]edit{func(s *scene) { s.pod.Spec.NodeName = "" }}, UpToDate, ""},
		"a younger Pod":                       {[]edit{scheduled(201)}, UpToDate, ""},
		"a Pod of the second of the write":    {[]edit{scheduled(200)}, PerhapsOld, ""},
		"a Pod of the second of the creation": {[]edit{scheduled(200), func(s *scene) { s.secret.CreationTimestamp = second(200) }}, UpToDate, ""},
		"a source that the Pod waited for":    {[]edit{startedAt(201), func(s *scene) { s.secret.CreationTimestamp = second(200) }}, UpToDate, ""},
		"a recreated source":                  {[]edit{func(s *scene) { s.secret.CreationTimestamp = second(200) }}, Old, ""},
		"a key of another manager":            {[]edit{readsKey("user")}, UpToDate, ""},
		"the written key":                     {[]edit{readsKey("password")}, Old, ""},
		"a key without a manager":             {[]edit{readsKey("token")}, Old, ""},
		"no managedFields":                    {[]edit{func(s *scene) { s.secret.ManagedFields = nil }}, Unknown, "unknown"},
		"a deleted source":                    {[]edit{deleted}, Deleted, "missing"},
		"an absent optional source":           {[]edit{deleted, func(s *scene) { s.pod.Spec.Containers[0].EnvFrom[0].SecretRef.Optional = new(true) }}, UpToDate, ""},

		"a change on record":                                {[]edit{managed}, Old, "changed"},
		"content that KICK found":                           {[]edit{managed, foundByKick}, Old, "written"},
		"content that KICK trusts":                          {[]edit{managed, foundByKick, trusting}, Assumed, ""},
		"a change despite trust":                            {[]edit{managed, trusting}, Old, ""},
		"an ignored source":                                 {[]edit{managed, ignored}, Old, ""},
		"another key, with granularity Source":              {[]edit{managed, readsKey("user")}, Old, ""},
		"another key, with granularity Key":                 {[]edit{managed, readsKey("user"), func(s *scene) { s.policy.Spec.Discovery.Granularity = v1alpha1.GranularityKey }}, UpToDate, ""},
		"another key, unmanaged":                            {[]edit{managed, readsKey("user"), unselected}, UpToDate, ""},
		"a recreated immutable source":                      {[]edit{managed, scheduled(300), func(s *scene) { s.record.Reborn = true }}, Assumed, ""},
		"a write that KICK has read":                        {[]edit{managed, scheduled(300), writtenAgain(400), recordedWrite(400)}, UpToDate, "changed"},
		"a write that KICK has not recorded":                {[]edit{managed, scheduled(300), writtenAgain(400)}, Unknown, "changed"},
		"a label of another manager":                        {[]edit{managed, scheduled(300), writtenAgain(200)}, UpToDate, "changed"},
		"a source that is written all the time, for a wait": {[]edit{managed, scheduled(300), writtenAgain(999), recordedWrite(996), waiting}, UpToDate, ""},
		"a write without a timestamp while KICK is stopped": {[]edit{managed, scheduled(300), writtenAgain(200), stopped}, Assumed, ""},
		"a write without a timestamp after the policy":      {[]edit{managed, scheduled(300), writtenAgain(200), unselected}, Assumed, ""},
		"a key that only the Pod reads":                     {[]edit{managed, movedKey}, Old, ""},
		"that key, and a younger Pod":                       {[]edit{managed, movedKey, scheduled(300)}, UpToDate, ""},
		"that key, despite trust":                           {[]edit{managed, movedKey, trusting}, Old, ""},
		"that key, without the ledger":                      {[]edit{managed, movedKey, noLedger}, Old, ""},
		"a removal in another request":                      {[]edit{scheduled(300), removalRequested}, Old, "changed"},
		"that removal, and a key that stays":                {[]edit{scheduled(300), removalRequested, readsKey("user")}, UpToDate, ""},
		"a removal that KICK tells of":                      {[]edit{managed, scheduled(300), answered(facts.Reading{Read: "20", LastChange: at(400.5)})}, Old, "changed"},
		"an answer that is behind":                          {[]edit{managed, scheduled(300), answered(facts.Reading{Read: "19", ReadAt: at(200)})}, Unknown, ""},
		"an answer without news":                            {[]edit{managed, scheduled(300), answered(facts.Reading{Read: "20", LastChange: at(200.5)})}, UpToDate, ""},
		"no answer":                                         {[]edit{managed, scheduled(300), answered(facts.Reading{})}, Assumed, ""},
		"an absent optional source, for a wait":             {[]edit{deleted, waiting, func(s *scene) { s.pod.Spec.Containers[0].EnvFrom[0].SecretRef.Optional = new(true) }}, Assumed, "missing"},
		"a start in the second of the creation, for a wait": {[]edit{scheduled(200), waiting, func(s *scene) { s.secret.CreationTimestamp = second(200) }}, Assumed, ""},
		"a start after that second, for a wait":             {[]edit{scheduled(200), startedAt(201), waiting, func(s *scene) { s.secret.CreationTimestamp = second(200) }}, UpToDate, ""},
		"an ephemeral container":                            {[]edit{ephemeral(corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: second(150)}})}, Old, ""},
		"an ephemeral container that has ended":             {[]edit{waiting, ephemeral(corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}})}, UpToDate, ""},
		"a source that a bare Pod declares":                 {[]edit{declaredOnly, func(s *scene) { s.pod.OwnerReferences, s.pod.Annotations = nil, s.web.Annotations }}, PerhapsOld, ""},
		"a write that KICK may not have read":               {[]edit{managed, scheduled(300), writtenAgain(995)}, Unknown, ""},
		"a write without a timestamp, for a wait":           {[]edit{managed, scheduled(300), writtenAgain(200), func(s *scene) { s.query.WrittenBy = at(995) }}, Unknown, ""},
		"a write while KICK is stopped":                     {[]edit{managed, scheduled(300), writtenAgain(400), stopped}, Old, "written"},
		"a write that KICK no longer follows":               {[]edit{managed, scheduled(300), writtenAgain(400), unselected}, Old, "written"},
		"a write of an ignored source":                      {[]edit{managed, scheduled(300), writtenAgain(400), ignored}, Old, "written"},
		"KICK's restart in the second of a change":          {[]edit{managed, restartedByKick}, UpToDate, ""},
		"that restart, without the ledger":                  {[]edit{managed, restartedByKick, func(s *scene) { s.record = nil }}, UpToDate, "written"},
		"that restart, and a terminating Pod":               {[]edit{managed, restartedByKick, scheduled(100), terminating}, Old, ""},
		"a write before KICK came back": {[]edit{managed, scheduled(300), writtenAgain(200), func(s *scene) {
			s.kick.Deployment.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentAvailable, LastTransitionTime: second(995)}}
		}}, Unknown, ""},
		"a recreated immutable source, without the ledger": {[]edit{managed, restartedByKick, func(s *scene) {
			s.record, s.secret.CreationTimestamp = nil, second(200)
			s.secret.ManagedFields = []metav1.ManagedFieldsEntry{managedField("helm", 200, `{"f:immutable":{}}`)}
		}}, Assumed, ""},
		"a revert": {[]edit{managed, func(s *scene) {
			s.record.Earlier = observation.Stints{{Span: observation.Span{Since: at(0), Until: at(150)}, Digest: []byte{1}}}
		}}, UpToDate, ""},
	} {
		t.Run(name, func(t *testing.T) {
			report := newScene(tc.edits...).check()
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

func TestWhatWouldRestartThePods(t *testing.T) {
	for name, tc := range map[string]struct {
		edits         []edit
		summary, next string
	}{
		"no KICK":                       {nil, "nothing: KICK does not manage it", "kubectl rollout restart deployment/web -n shop"},
		"KICK":                          {[]edit{managed}, "KICK", "kubectl kick wait secret/db -n shop"},
		"a stopped KICK":                {[]edit{managed, stopped}, "nothing: KICK is not running", "kubectl kick doctor"},
		"a dry run":                     {[]edit{managed, func(s *scene) { s.policy.Spec.DryRun = true }}, "nothing: its policy is a dry run", "kubectl kick explain deployment/web -n shop"},
		"a pause":                       {[]edit{managed, func(s *scene) { s.web.Spec.Paused = true }}, "nothing: it is paused", "kubectl rollout resume deployment/web -n shop"},
		"an ignored source":             {[]edit{managed, ignored}, "nothing: the source has the label kick.dev/ignore", "kubectl kick restart deployment/web -n shop"},
		"a deleted source":              {[]edit{managed, deleted}, "nothing: the source is missing", "restore secret/db, or remove it from deployment/web"},
		"a terminating Pod":             {[]edit{terminating}, "the termination of its old Pods", "kubectl kick wait secret/db -n shop"},
		"a stalled request":             {[]edit{managed, stalled}, "nothing: KICK's restart is stalled (CanaryFailed)", "kubectl kick explain deployment/web -n shop"},
		"a key that only the Pod reads": {[]edit{managed, movedKey}, "nothing: KICK follows only the keys that its template reads", "finish the rollout of deployment/web"},
		"a Pod past its grace period": {[]edit{func(s *scene) { s.pod.DeletionTimestamp = new(second(500)) }}, "nothing: a Pod is past its grace period",
			"check the node and the finalizers of pod/web-1"},
		"Strimzi": {[]edit{ownedBy("core.strimzi.io/v1", "StrimziPodSet", "kafka")}, "nothing: its operator has to be asked",
			"kubectl annotate --overwrite strimzipodset.core.strimzi.io/kafka -n shop strimzi.io/manual-rolling-update=true"},
		"CloudNativePG": {[]edit{ownedBy("postgresql.cnpg.io/v1", "Cluster", "pg")}, "nothing: its operator has to be asked",
			`kubectl annotate --overwrite cluster.postgresql.cnpg.io/pg -n shop kubectl.kubernetes.io/restartedAt="$(date -u +%FT%TZ)"`},
		"a name that is not fit for a command": {[]edit{ownedBy("postgresql.cnpg.io/v1", "Cluster", "a b")}, "nothing: KICK does not restart this kind",
			"restart cluster/a b its own way, or delete its Pods"},
	} {
		report := newScene(tc.edits...).check()
		if got := report.Sources[0].Consumers[0].Restart.short(); got != tc.summary || report.Next != tc.next {
			t.Errorf("%s: got %q and %q", name, got, report.Next)
		}
	}
}

func TestATypoInADeclarationIsNoSuccess(t *testing.T) {
	report := newScene(scheduled(300), func(s *scene) { s.web.Annotations = map[string]string{deps.ExtraSources: "licence"} }).check()
	if report.Verified() || len(report.Warnings) != 1 {
		t.Errorf("%+v", report)
	}
}

func TestOneSourceDoesNotCrowdOutOthers(t *testing.T) {
	old := Finding{State: PerhapsOld}
	consumers := slices.Repeat([]Consumer{{Finding: old, Pods: []Pod{{Finding: old}}}}, 100)
	report := &Report{Pods: 100}
	for _, name := range []string{"kube-root-ca.crt", "settings"} {
		report.Sources = append(report.Sources, Source{Kind: v1alpha1.ConfigMap, Name: name, State: PerhapsOld, Consumers: consumers})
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
		state := cmp.Or(map[int]State{59: Old}[n], PerhapsOld)
		pods := []Pod{{Name: "p", Finding: Finding{State: state}}}
		report.Sources = append(report.Sources, Source{
			Namespace: fmt.Sprint("n", n), Kind: v1alpha1.Secret, Name: "db", State: state, Consumers: []Consumer{{Owner: "x/a\nNext: \x1b[2J", Finding: pods[0].Finding, Pods: pods}},
		})
	}
	report.sort()
	var out strings.Builder
	if err := report.WriteTable(&out, false); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(out.String(), "\n")
	if !strings.HasPrefix(lines[1], "n59 ") || !strings.Contains(lines[3+mostRows], "10 of secret/db") || strings.Contains(out.String(), "\x1b") {
		t.Error(out.String())
	}
}
