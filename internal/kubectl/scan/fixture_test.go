package scan

import (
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
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

func at(seconds float64) time.Time {
	return time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC).Add(time.Duration(seconds * float64(time.Second)))
}

func second(n float64) metav1.Time { return metav1.NewTime(at(n)) }

// fixture is a cluster without KICK at second 1000. The Secret db was created at 0 and written at 200. The Pod of the Deployment web
// has read it by envFrom since 100.
type fixture struct {
	secret        *metav1.PartialObjectMetadata
	pod           *corev1.Pod
	web           *appsv1.Deployment
	kick          *installation.Manager
	policy        *v1alpha1.KickPolicy
	record        *sourcerecord.Record
	request       *v1alpha1.KickRequest
	query         Query
	webhookStates map[source.Key]facts.SourceReadState
	// otherRequest belongs to another workload. template edits the Pod template, which is otherwise that of the Pod.
	otherRequest *v1alpha1.KickRequest
	template     func(*corev1.PodSpec)
	// target makes the Pod's owner from the Deployment, if it is of another kind.
	target func(*appsv1.Deployment) client.Object
	// others are further workloads, without Pods.
	others  []client.Object
	cluster *v1alpha1.ClusterKickPolicy
	// forbiddenPolicyReads and withoutSecrets are those of the inventory.
	forbiddenPolicyReads []string
	withoutSecrets       bool
}

type edit func(*fixture)

func managedField(manager string, when float64, fields string) metav1.ManagedFieldsEntry {
	return metav1.ManagedFieldsEntry{Manager: manager, Time: new(second(when)), FieldsV1: metav1.NewFieldsV1(fields)}
}

var db = corev1.LocalObjectReference{Name: "db"}

func newFixture(edits ...edit) *fixture {
	f := &fixture{secret: source.Metadata(v1alpha1.Secret)}
	f.secret.ObjectMeta = metav1.ObjectMeta{
		Namespace: "shop", Name: "db", ResourceVersion: "20", CreationTimestamp: second(0),
		ManagedFields: []metav1.ManagedFieldsEntry{managedField("helm", 0, `{"f:data":{"f:user":{}}}`), managedField("vault", 200, `{"f:data":{"f:password":{}}}`)},
	}
	f.web = &appsv1.Deployment{
		Namespace: "shop", Name: "web", UID: "web",
		Status: appsv1.DeploymentStatus{Replicas: 1, UpdatedReplicas: 1, AvailableReplicas: 1, ReadyReplicas: 1},
	}
	f.pod = &corev1.Pod{
		Namespace: "shop", Name: "web-1", UID: "pod",
		Spec: corev1.PodSpec{NodeName: "node", Containers: []corev1.Container{
			{Name: "app", EnvFrom: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: db}}}},
		}},
	}
	for _, apply := range append([]edit{scheduled(100), ownedBy("apps/v1", "ReplicaSet", "set")}, edits...) {
		apply(f)
	}
	if statuses := f.pod.Status.ContainerStatuses; len(statuses) == 1 && statuses[0].State.Running != nil {
		f.pod.Status.Conditions = append(f.pod.Status.Conditions, corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue})
	}
	f.web.Spec.Template.Spec = *f.pod.Spec.DeepCopy()
	if f.template != nil {
		f.template(&f.web.Spec.Template.Spec)
	}
	return f
}

// Get implements facts.Records.
func (f *fixture) Get(source.Key) *sourcerecord.Record { return f.record }

func (f *fixture) check() *Report {
	w, _ := workload.Of(f.web)
	if f.target != nil {
		w, _ = workload.Of(f.target(f.web))
	}
	i := &inventory{
		Cluster: &connection.Cluster{KickNamespace: "kick-system"}, query: f.query, now: at(1000), kick: f.kick, ledger: f,
		sources:   map[v1alpha1.SourceKind]metadataByName{v1alpha1.Secret: {}},
		workloads: []*workload.Workload{w}, replicaSetOwners: map[types.UID]*metav1.OwnerReference{"set": new(w.OwnerReference())},
		requests: map[v1alpha1.TargetRef]*v1alpha1.KickRequest{}, webhookStates: f.webhookStates, forbiddenPolicyReads: f.forbiddenPolicyReads, withoutSecrets: f.withoutSecrets,
	}
	for target, request := range map[v1alpha1.TargetRef]*v1alpha1.KickRequest{w.TargetRef(): f.request, {UID: "other"}: f.otherRequest} {
		if request != nil {
			i.requests[target] = request
		}
	}
	if f.secret != nil {
		i.sources[v1alpha1.Secret][types.NamespacedName{Namespace: "shop", Name: "db"}] = f.secret
	}
	if f.policy != nil {
		i.policies = []v1alpha1.Policy{f.policy}
	}
	if f.cluster != nil {
		i.policies = append(i.policies, f.cluster)
		i.namespaceLabels = map[string]labels.Set{"shop": {"stage": "prod"}}
	}
	for _, object := range f.others {
		other, _ := workload.Of(object)
		i.workloads = append(i.workloads, other)
	}
	i.addWorkloads()
	i.addPod(f.pod)
	return i.check()
}

func scheduled(when float64) edit {
	return func(f *fixture) {
		f.pod.CreationTimestamp = second(when)
		startedAt(when)(f)
	}
}

func startedAt(when float64) edit {
	return func(f *fixture) {
		running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: second(when)}}
		f.pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "app", State: running}}
	}
}

func ownedBy(version, kind, name string) edit {
	return func(f *fixture) {
		f.pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: version, Kind: kind, Name: name, UID: types.UID(name), Controller: new(true)}}
	}
}

func mounts(subPath string) edit {
	return func(f *fixture) {
		f.pod.Spec.Volumes = []corev1.Volume{{Name: "db", Secret: &corev1.SecretVolumeSource{SecretName: "db"}}}
		f.pod.Spec.Containers[0] = corev1.Container{Name: "app", VolumeMounts: []corev1.VolumeMount{{Name: "db", SubPath: subPath}}}
	}
}

func readsKey(key string) edit {
	return func(f *fixture) {
		from := &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: db, Key: key}}
		f.pod.Spec.Containers[0] = corev1.Container{Name: "app", Env: []corev1.EnvVar{{ValueFrom: from}}}
	}
}

func inInitContainer(f *fixture) {
	f.pod.Spec.InitContainers = f.pod.Spec.Containers
	f.pod.Spec.Containers = []corev1.Container{{Name: "main"}}
	f.pod.Status.InitContainerStatuses = f.pod.Status.ContainerStatuses
	f.pod.Status.ContainerStatuses = nil
}

func asSidecar(f *fixture) {
	f.pod.Spec.InitContainers[0].RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
}

func declaredOnly(f *fixture) {
	f.pod.Spec.Containers[0].EnvFrom = nil
	f.web.Annotations = map[string]string{sourceref.ExtraSources: "secret/db"}
}

func deleted(f *fixture)     { f.secret = nil }
func terminating(f *fixture) { f.pod.DeletionTimestamp = new(second(1010)) }
func stopped(f *fixture)     { f.kick.Deployment.Status.ReadyReplicas = 0 }
func switchedOff(f *fixture) { f.kick.Deployment.Spec.Replicas = new(int32) }
func unselected(f *fixture)  { f.policy = nil }
func ignored(f *fixture)     { f.secret.Labels = map[string]string{policy.IgnoreLabel: "true"} }
func trusting(f *fixture)    { f.policy.Spec.Adoption = "Trust" }

// managed adds a KICK that has seen the change of the password.
func managed(f *fixture) {
	f.kick = &installation.Manager{Deployment: &appsv1.Deployment{Status: appsv1.DeploymentStatus{ReadyReplicas: 1}}}
	f.policy = &v1alpha1.KickPolicy{Namespace: "shop", Name: "all"}
	f.record = &sourcerecord.Record{
		ResourceVersion: "20", ChangedAt: at(200.5), LastWrite: at(200), FirstReadAt: at(0), CreatedAt: at(0), Fingerprint: []byte{1},
		Keys: sourcerecord.KeysOf(
			sourcerecord.KeyRecord{Name: "user", Digest: []byte{1}, ChangedAt: at(0)},
			sourcerecord.KeyRecord{Name: "password", Digest: []byte{1}, ChangedAt: at(200.5)}),
	}
}

func firstRead(f *fixture) {
	f.record.ChangedAt = at(200)
	f.record.FirstReadAt = at(200)
}

func writtenAgain(when float64) edit {
	return func(f *fixture) {
		f.secret.ResourceVersion = "30"
		f.secret.ManagedFields[1].Time = new(second(when))
	}
}

// keyRemoved removes the key user, and with it the entry of its field manager.
func keyRemoved(f *fixture) { f.secret.ManagedFields = f.secret.ManagedFields[1:] }

func recordedWrite(version string, when float64) edit {
	return func(f *fixture) {
		f.record.ResourceVersion = version
		f.record.LastWrite = at(when)
	}
}

var dbInShop = source.Key{Namespace: "shop", Kind: v1alpha1.Secret, Name: "db"}

func waiting(f *fixture)  { f.query = Query{Source: dbInShop.Source, BeforeRevocation: true} }
func noLedger(f *fixture) { f.record = nil }

func awaited(version string) edit {
	return func(f *fixture) { f.query.Awaited = Versions{dbInShop: version} }
}

// webhookReturns is a wait by a user who sees neither KICK nor its ledger.
func webhookReturns(readState facts.SourceReadState) edit {
	return func(f *fixture) {
		waiting(f)
		f.kick = nil
		f.record = nil
		f.webhookStates = map[source.Key]facts.SourceReadState{dbInShop: readState}
	}
}

func removalRequested(f *fixture) {
	f.otherRequest = &v1alpha1.KickRequest{Namespace: "shop"}
	f.otherRequest.Status.Causes = []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "db", ChangedAt: metav1.NewMicroTime(at(400.5))}}
}

// movedKey leaves the Pod with the password, in a rollout to a template that reads only the user.
func movedKey(f *fixture) {
	readsKey("password")(f)
	f.policy.Spec.Discovery.Granularity = v1alpha1.GranularityKey
	f.web.Status.UpdatedReplicas = 0
	f.template = func(spec *corev1.PodSpec) { spec.Containers[0].Env[0].ValueFrom.SecretKeyRef.Key = "user" }
}

func ephemeral(state corev1.ContainerState) edit {
	return func(f *fixture) {
		debug := corev1.EphemeralContainerCommon{Name: "debug", EnvFrom: f.pod.Spec.Containers[0].EnvFrom}
		f.pod.Spec.Containers[0].EnvFrom = nil
		f.pod.Spec.EphemeralContainers = []corev1.EphemeralContainer{{EphemeralContainerCommon: debug}}
		f.pod.Status.EphemeralContainerStatuses = []corev1.ContainerStatus{{Name: "debug", State: state}}
	}
}

func stalled(f *fixture) {
	f.request = &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Conditions: []metav1.Condition{
		{Type: v1alpha1.ConditionReady, Reason: v1alpha1.ReasonCanaryFailed}, {Type: v1alpha1.ConditionStalled, Status: metav1.ConditionTrue},
	}}}
}

// crashing adds a restart for an earlier change, whose Pod has crashed since.
func crashing(f *fixture) {
	restartedByKick(f)
	scheduled(210)(f)
	f.web.Status = appsv1.DeploymentStatus{Replicas: 1, UpdatedReplicas: 1}
	f.pod.Annotations = f.web.Spec.Template.Annotations
	container := &f.pod.Status.ContainerStatuses[0]
	container.RestartCount = 3
	container.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ExitCode: 1, StartedAt: second(300)}
	container.State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
	f.request.Status.CurrentRollout.StartedAt = metav1.NewMicroTime(at(200.6))
	f.request.Status.Conditions = requeststatus.Conditions(v1alpha1.PhaseExecuting, v1alpha1.ReasonPodsCrashing, 0)
}

func corrected(f *fixture) {
	f.record.ChangedAt = at(998.5)
	f.record.LastWrite = at(998)
	f.secret.ManagedFields[1].Time = new(second(998))
	f.record.Keys = sourcerecord.KeysOf(sourcerecord.KeyRecord{Name: "password", ChangedAt: at(998.5)})
}

// restartedByKick adds a restart in the second of the change, whose request is yet to end.
func restartedByKick(f *fixture) {
	stamp := at(200.6).Format(time.RFC3339Nano)
	scheduled(200)(f)
	f.web.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: stamp}
	f.request = &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseExecuting, CurrentRollout: &v1alpha1.Rollout{
		Stamp: stamp, Issued: true, Covers: []v1alpha1.SourceChange{{Kind: v1alpha1.Secret, Name: "db", ChangedAt: metav1.NewMicroTime(at(200.5))}},
	}}}
}
