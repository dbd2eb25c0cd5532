package main

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/kick-dev/kick/test/testbed"
)

func build(ctx context.Context, arguments []string) error {
	var kubernetes, cache string
	flags := flag.NewFlagSet("build", flag.ContinueOnError)
	addKubernetes(flags, &kubernetes)
	addCache(flags, &cache)
	if err := parse(flags, arguments); err != nil {
		return err
	}
	_, err := testbed.Build(ctx, testbed.BuildOptions{Kubernetes: kubernetes, Cache: cache, Out: os.Stdout})
	return err
}

// versions lists the values of the flag --kubernetes.
func versions(ctx context.Context, arguments []string) error {
	var cache string
	flags := flag.NewFlagSet("versions", flag.ContinueOnError)
	addCache(flags, &cache)
	if err := parse(flags, arguments); err != nil {
		return err
	}
	offers, err := testbed.Offers(ctx, testbed.BuildOptions{Cache: cache})
	for _, offer := range offers {
		fmt.Println(offer.Version, offer.From)
	}
	return err
}
