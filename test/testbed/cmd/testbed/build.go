package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"

	"github.com/kick-dev/kick/test/testbed"
)

func build(ctx context.Context, arguments []string) error {
	var s settings
	flags := flag.NewFlagSet("build", flag.ContinueOnError)
	addKubernetes(flags, &s.kubernetes)
	addCache(flags, &s.cache)
	addRealNode(flags, &s.realNode)
	flags.BoolVar(&s.argoRollouts, "argo-rollouts", false, "also build the controller of Argo Rollouts")
	if err := parse(flags, arguments); err != nil {
		return err
	}
	_, err := s.build(ctx, os.Stdout)
	return err
}

func (s *settings) build(ctx context.Context, progress io.Writer) (testbed.Binaries, error) {
	options := testbed.BuildOptions{Kubernetes: s.kubernetes, Cache: s.cache, Out: progress}
	switch {
	case s.realNode && s.argoRollouts:
		return testbed.Binaries{}, errors.New("a real node runs no Argo Rollouts: give --real-node or --argo-rollouts")
	case s.realNode:
		return testbed.BuildRealNode(ctx, options)
	case s.argoRollouts:
		return testbed.BuildArgoRollouts(ctx, options)
	default:
		return testbed.Build(ctx, options)
	}
}

// versions lists the values of the flag --kubernetes.
func versions(ctx context.Context, arguments []string) error {
	var cache string
	flags := flag.NewFlagSet("versions", flag.ContinueOnError)
	addCache(flags, &cache)
	if err := parse(flags, arguments); err != nil {
		return err
	}
	offers, err := testbed.AvailableVersions(ctx, testbed.BuildOptions{Cache: cache})
	for _, offer := range offers {
		fmt.Println(offer.Version, offer.From)
	}
	return err
}
