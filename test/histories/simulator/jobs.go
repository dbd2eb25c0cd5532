package simulator

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/test/histories/judge"
)

// jobPod is the Pod of a Job. It reads the Secret db at its start, and nothing restarts it.
type jobPod struct {
	name, namespace string
	startedAt       time.Time
	read            containerRead
}

// RunJob starts a Job in a namespace, which runs for some time.
func (c *Cluster) RunJob(in string, length time.Duration) {
	name := CopyIn(in, DB)
	p := &jobPod{"export-" + c.NextID(), in, c.Now, containerRead{use{"job", name, envFrom, "", false}, c.content(name)}}
	c.Logf("Job %s starts in %s, for %s", p.name, in, length)
	c.jobs = append(c.jobs, p)
	c.After(length, func() { c.jobs = slices.DeleteFunc(c.jobs, func(other *jobPod) bool { return other == p }) })
}

// DeleteJobs deletes the running Jobs of some namespaces.
func (c *Cluster) DeleteJobs(namespaces []string) {
	c.jobs = slices.DeleteFunc(c.jobs, func(p *jobPod) bool { return slices.Contains(namespaces, p.namespace) })
}

func (p *jobPod) object() *corev1.Pod {
	container := corev1.Container{Name: "job"}
	use{"job", DB, envFrom, "", false}.applyTo(&container, "")
	owner := metav1.OwnerReference{APIVersion: "batch/v1", Kind: "Job", Name: p.name, UID: types.UID(p.name), Controller: new(true)}
	return &corev1.Pod{
		Namespace: p.namespace, Name: p.name, UID: types.UID("pod-" + p.name), CreationTimestamp: InSeconds(p.startedAt),
		OwnerReferences: []metav1.OwnerReference{owner},
		Spec: corev1.PodSpec{
			NodeName: "node-0", RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{container},
		},
		Status: corev1.PodStatus{
			Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{condition(corev1.PodScheduled, true, p.startedAt)},
			ContainerStatuses: []corev1.ContainerStatus{containerState{name: "job", running: true, started: p.startedAt}.status(true)},
		},
	}
}

// jobStates returns the running Jobs as the judge knows workloads.
func (c *Cluster) jobStates() (states []judge.Workload) {
	for _, p := range c.jobs {
		read := judge.Read{Use: useOf(p.read.use), Content: p.read.data}
		state := judge.Pod{Name: p.name, ScheduledAt: p.startedAt, Reads: []judge.Read{read}}
		states = append(states, judge.Workload{Name: p.name, Uses: []judge.Use{read.Use}, Pods: []judge.Pod{state}})
	}
	return states
}
