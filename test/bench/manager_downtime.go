package main

import (
	"context"
	"fmt"
	"os"
)

// whileKickIsDown ends KICK's process, does some work, and waits for the next process. KICK keeps its Pod, so this needs no controllers.
func (b *bench) whileKickIsDown(ctx context.Context, work func() error) error {
	b.launching.Lock()
	err := b.kick.interrupt(ctx)
	if err == nil {
		err = work()
	}
	b.launching.Unlock()
	if err != nil {
		return err
	}
	return b.kick.awaitProcesses(ctx, 1)
}

// interrupt asks KICK's only process to end, and waits until it is gone.
func (m *manager) interrupt(ctx context.Context) error {
	running, err := m.process()
	if err != nil {
		return err
	}
	process, err := os.FindProcess(running.PID)
	if err == nil {
		err = process.Signal(os.Interrupt)
	}
	if err != nil {
		return fmt.Errorf("end the process of KICK: %w", err)
	}
	return m.awaitProcesses(ctx, 0)
}
