package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/kick-dev/kick/test/testbed"
)

// settings are the flags of up, which it hands to supervise.
type settings struct {
	dir         string
	kubernetes  string
	cache       string
	nodes       int
	certManager bool
	realNode    bool
	images      imageFlags
	// argoRollouts is a flag of build only.
	argoRollouts bool
}

func parseSettings(name string, arguments []string) (*settings, error) {
	s := &settings{images: imageFlags{}}
	flags := flag.NewFlagSet(name, flag.ContinueOnError)
	addDir(flags, &s.dir)
	addKubernetes(flags, &s.kubernetes)
	addCache(flags, &s.cache)
	flags.IntVar(&s.nodes, "nodes", 3, "number of Nodes")
	flags.BoolVar(&s.certManager, "cert-manager", false, "also run cert-manager")
	addRealNode(flags, &s.realNode)
	flags.Var(s.images, "image", "`repository[:tag]=path` of an image whose Pods run as processes; may be repeated")
	if err := parse(flags, arguments); err != nil {
		return nil, err
	}
	if s.realNode && len(s.images) > 0 {
		return nil, errors.New("a real node runs containers: give it images with load, not with --image")
	}
	var err error
	s.dir, err = filepath.Abs(s.dir)
	return s, err
}

// arguments are the flags that give the same settings again.
func (s *settings) arguments() []string {
	all := []string{
		"--dir=" + s.dir,
		"--kubernetes=" + s.kubernetes,
		"--cache=" + s.cache,
		fmt.Sprintf("--nodes=%d", s.nodes),
		fmt.Sprintf("--cert-manager=%t", s.certManager),
		fmt.Sprintf("--real-node=%t", s.realNode),
	}
	for repository, path := range s.images {
		all = append(all, fmt.Sprintf("--image=%s=%s", repository, path))
	}
	return all
}

// imageFlags is the value of a repeated repository=path flag.
type imageFlags map[string]string

func (i imageFlags) String() string { return "" }

func (i imageFlags) Set(value string) error {
	repository, path, found := strings.Cut(value, "=")
	if !found {
		return fmt.Errorf("want repository=path")
	}
	absolute, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	i[repository] = absolute
	return nil
}

func addDir(flags *flag.FlagSet, dir *string) {
	flags.StringVar(dir, "dir", ".testbed", "folder of the testbed")
}

func addKubernetes(flags *flag.FlagSet, version *string) {
	flags.StringVar(version, "kubernetes", os.Getenv(testbed.VersionVariable),
		"`version` of Kubernetes, such as 1.30 (default: that of the variable KUBERNETES, or what is ready soonest)")
}

func addRealNode(flags *flag.FlagSet, wanted *bool) {
	flags.BoolVar(wanted, "real-node", false, "have one Node with a real kubelet and containers, which needs root on Linux")
}

func addCache(flags *flag.FlagSet, cache *string) {
	flags.StringVar(cache, "cache", "", "folder of the binaries (default: kick/testbed in the user's cache)")
}

func parse(flags *flag.FlagSet, arguments []string) error {
	if err := flags.Parse(arguments); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("%s takes no arguments: %q", flags.Name(), flags.Args())
	}
	return nil
}

// parseDir parses the arguments of a command whose only flag is --dir, and returns the absolute path.
func parseDir(command string, arguments []string) (string, error) {
	var dir string
	flags := flag.NewFlagSet(command, flag.ContinueOnError)
	addDir(flags, &dir)
	if err := parse(flags, arguments); err != nil {
		return "", err
	}
	return filepath.Abs(dir)
}
