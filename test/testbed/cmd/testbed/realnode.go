package main

import (
	"context"
	"errors"
	"flag"
	"io"

	"github.com/kick-dev/kick/test/testbed"
)

// checkNode fails unless this machine can run a real node.
func checkNode(_ context.Context, arguments []string) error {
	dir, err := parseDir("check-node", arguments)
	if err != nil {
		return err
	}
	return testbed.CheckRealNode(dir)
}

// load gives a real node the archives of images that follow the flags.
func load(ctx context.Context, arguments []string) error {
	var dir string
	flags := flag.NewFlagSet("load", flag.ContinueOnError)
	addDir(flags, &dir)
	if err := flags.Parse(arguments); err != nil {
		return err
	}
	if flags.NArg() == 0 {
		return errors.New("load needs the archive of an image")
	}
	node, err := testbed.AttachRealNode(dir)
	if err != nil {
		return err
	}
	for _, archive := range flags.Args() {
		if err := node.Load(ctx, archive); err != nil {
			return err
		}
	}
	return nil
}

func startRealNode(ctx context.Context, s *settings, binaries testbed.Binaries, progress io.Writer) (stoppable, state, error) {
	options := testbed.RealNodeOptions{Dir: s.dir, Binaries: binaries, CertManager: s.certManager, Out: progress}
	node, err := testbed.StartRealNode(ctx, options)
	if err != nil {
		return nil, state{}, err
	}
	access, err := node.RESTConfig()
	if err != nil {
		return nil, state{}, errors.Join(err, node.Stop(ctx))
	}
	return node, state{Server: access.Host, Binaries: binaries, RealNode: true, Registry: node.Registry()}, nil
}
