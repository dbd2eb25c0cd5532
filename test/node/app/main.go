// Command app is the application of the specs on a real node. It records the value that it reads at its start, and then obeys the
// signals of its spec. With any argument it is a hook, which waits until the spec lets it end.
package main

import (
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/kick-dev/kick/test/node/internal/truth"
)

const (
	folder       = truth.Mounted
	pollInterval = 250 * time.Millisecond
)

func main() {
	if len(os.Args) > 1 {
		for !folder.Has(truth.EndHook) {
			time.Sleep(pollInterval)
		}
		return
	}
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	terminate := make(chan os.Signal, 1)
	signal.Notify(terminate, syscall.SIGTERM)
	value, err := readValue()
	if err != nil {
		return err
	}
	log.Printf("read %q", value)
	if value == truth.Typo {
		return errors.New("the value is wrong")
	}
	record, err := folder.Record(truth.Run{Workload: os.Getenv(truth.WorkloadVariable), Pod: os.Getenv(truth.PodVariable), Value: value})
	if err != nil {
		return err
	}
	defer record.Close()
	if value == truth.Rejected {
		time.Sleep(2 * time.Second)
		return errors.New("the value was rejected")
	}
	liveness, err := net.Listen("tcp", fmt.Sprintf(":%d", truth.LivenessPort))
	if err != nil {
		return err
	}
	go answer(liveness)
	return handleSignals(terminate, liveness)
}

// readValue returns nothing for an optional source that is missing.
func readValue() (string, error) {
	if value, found := os.LookupEnv(truth.ValueVariable); found {
		return value, nil
	}
	content, err := os.ReadFile(truth.ValueFile)
	switch {
	case errors.Is(err, syscall.EISDIR):
		return truth.Directory, nil
	case errors.Is(err, os.ErrNotExist):
		return "", nil
	default:
		return string(content), err
	}
}

func answer(liveness net.Listener) {
	for {
		probe, err := liveness.Accept()
		if err != nil {
			return
		}
		_ = probe.Close()
	}
}

func handleSignals(terminate <-chan os.Signal, liveness net.Listener) error {
	for {
		if folder.Take(truth.Crash) || folder.Has(truth.CrashLoop(os.Getenv(truth.PodVariable))) {
			return errors.New("the spec has ordered a crash")
		}
		if folder.Take(truth.Hang) {
			return hang(terminate, liveness)
		}
		select {
		case <-terminate:
			return nil
		case <-time.After(pollInterval):
		}
	}
}

// hang lasts until the kubelet kills the container.
func hang(terminate <-chan os.Signal, liveness net.Listener) error {
	err := errors.Join(reportRefresh(), liveness.Close())
	for err == nil {
		<-terminate
		err = folder.Send(truth.Terminating)
	}
	return err
}
