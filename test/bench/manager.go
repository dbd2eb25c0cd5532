package main

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/testbed"
)

// manager starts, stops and measures the processes of KICK.
type manager struct {
	bed *testbed.Testbed
	k8s *cluster
}

// stop ends the manager and waits until its process is gone.
func (m *manager) stop(ctx context.Context) error { return m.scale(ctx, 0) }

// start starts the manager and returns when its process runs.
func (m *manager) start(ctx context.Context) error { return m.scale(ctx, 1) }

func (m *manager) scale(ctx context.Context, replicas int) error {
	kick := &appsv1.Deployment{Namespace: kickNamespace, Name: "kick"}
	if err := m.k8s.patch(ctx, kick, `{"spec":{"replicas":%d}}`, replicas); err != nil {
		return err
	}
	return m.awaitProcesses(ctx, replicas)
}

func (m *manager) awaitProcesses(ctx context.Context, replicas int) error {
	return poll(ctx, 20*time.Millisecond, fmt.Sprintf("KICK to have %d processes", replicas), func() (bool, error) {
		running, err := m.bed.Pods(kickNamespace, kickSelector)
		return len(running) == replicas, err
	})
}

// ready waits until the manager is ready.
func (m *manager) ready(ctx context.Context) error { return m.replicasReady(ctx, 1) }

func (m *manager) replicasReady(ctx context.Context, replicas int32) error {
	kick := &appsv1.Deployment{Namespace: kickNamespace, Name: "kick"}
	return poll(ctx, 50*time.Millisecond, "KICK to be ready", func() (bool, error) {
		err := m.k8s.Get(ctx, client.ObjectKeyFromObject(kick), kick)
		return kick.Status.ReadyReplicas == replicas, err
	})
}

// usage returns the usage of KICK's only process.
func (m *manager) usage() (Usage, error) {
	process, err := m.process()
	if err != nil {
		return Usage{}, err
	}
	return usageOf(process.PID)
}

// usages returns the usage of each of KICK's processes, by process ID.
func (m *manager) usages() (map[int]Usage, error) {
	running, err := m.bed.Pods(kickNamespace, kickSelector)
	if err != nil {
		return nil, fmt.Errorf("find the processes of KICK: %w", err)
	}
	usages := map[int]Usage{}
	for _, process := range running {
		if usages[process.PID], err = usageOf(process.PID); err != nil {
			return nil, err
		}
	}
	return usages, nil
}

// process returns KICK's only process.
func (m *manager) process() (testbed.PodProcess, error) {
	running, err := m.bed.Pods(kickNamespace, kickSelector)
	if err != nil {
		return testbed.PodProcess{}, fmt.Errorf("find the process of KICK: %w", err)
	}
	if len(running) != 1 {
		return testbed.PodProcess{}, fmt.Errorf("KICK has %d processes, want 1", len(running))
	}
	return running[0], nil
}

// restart restarts KICK and returns its usage once it is idle.
func (m *manager) restart(ctx context.Context) (Usage, error) {
	if err := m.stop(ctx); err != nil {
		return Usage{}, err
	}
	mark := m.bed.Audit().Mark()
	if err := m.start(ctx); err != nil {
		return Usage{}, err
	}
	if err := m.ready(ctx); err != nil {
		return Usage{}, err
	}
	if _, err := m.waitForIdleTraffic(ctx, mark); err != nil {
		return Usage{}, err
	}
	return m.usage()
}

// idle waits until KICK has all but stopped using the CPU. After a start, some of its checks make no call to the API server.
func (m *manager) idle(ctx context.Context) error {
	before := -time.Hour
	return poll(ctx, idleAfter, "KICK to be idle", func() (bool, error) {
		usage, err := m.usage()
		used := usage.CPU - before
		before = usage.CPU
		return used < idleAfter/20, err
	})
}
