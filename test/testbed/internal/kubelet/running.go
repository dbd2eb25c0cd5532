package kubelet

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/test/internal/process"
)

// Running is a container that was started as a process.
type Running struct {
	Namespace string
	Pod       string
	Container string
	// Ports maps container ports to loopback ports.
	Ports map[int32]int
	Log   string
	// Process is the container's process of the moment.
	Process *process.Process
}

// Running lists the containers of Pods that have a process now, sorted by name.
func (k *Kubelet) Running(namespace string, selector labels.Selector) []Running {
	k.mu.Lock()
	defer k.mu.Unlock()
	var all []Running
	for _, w := range k.workers {
		pod := w.pod.Load()
		inNamespace := namespace == "" || namespace == pod.Namespace
		if !inNamespace || !selector.Matches(labels.Set(pod.Labels)) {
			continue
		}
		for _, c := range w.containers {
			if running, ok := c.running(); ok {
				all = append(all, running)
			}
		}
	}
	slices.SortFunc(all, func(a, b Running) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Pod, b.Pod), cmp.Compare(a.Container, b.Container))
	})
	return all
}

func (c *container) running() (Running, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.process == nil || !c.process.Alive() {
		return Running{}, false
	}
	pod := c.worker.pod.Load()
	return Running{
		Namespace: pod.Namespace,
		Pod:       pod.Name,
		Container: c.spec.Name,
		Ports:     c.placed.localPorts(),
		Log:       c.placed.logFile(),
		Process:   c.process,
	}, true
}
