package main

import (
	"errors"
	"log"
	"os"
	"syscall"

	"github.com/kick-dev/kick/test/node/internal/truth"
)

// reportRefresh sends truth.Refreshed once the kubelet opens the file with the value. The kubelet does so in each refresh of the volume,
// to compare the file with the source that it has just fetched.
func reportRefresh() error {
	events, err := syscall.InotifyInit()
	if err != nil {
		return err
	}
	if _, err := syscall.InotifyAddWatch(events, truth.ValueFile, syscall.IN_OPEN); err != nil {
		return err
	}
	go func() {
		_, err := os.NewFile(uintptr(events), "inotify").Read(make([]byte, 4096))
		if err = errors.Join(err, folder.Send(truth.Refreshed)); err != nil {
			log.Fatal(err)
		}
	}()
	return nil
}
