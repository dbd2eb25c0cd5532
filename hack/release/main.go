// Command release builds a release of KICK: static binaries for every platform, a CycloneDX SBOM for each binary, the
// container image, the plugin's archives with their krew manifest, the packaged chart, its rendered manifest, and checksums.
// Then it reads the files back and checks them. With -publish it pushes the image and the chart of a release that it built before.
//
// It needs nothing but Go, Helm and cyclonedx-gomod, whose binaries it is given.
//
// It assembles the image itself instead of using ko, because ko cannot build an image from scratch (ko's issue 207). Without a base image,
// `make install`, which runs this command, needs no registry to pull one from.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"sigs.k8s.io/yaml"
)

func main() {
	r := release{startedAt: time.Now()}
	flag.StringVar(&r.version, "version", "", "version of the release, such as v1.2.0")
	flag.StringVar(&r.platforms, "platforms", "", "platforms to build for, such as linux/amd64,darwin/arm64; all by default")
	flag.StringVar(&r.helm, "helm", "helm", "the helm command")
	flag.StringVar(&r.cyclonedx, "cyclonedx", "cyclonedx-gomod", "the cyclonedx-gomod command")
	flag.StringVar(&r.chart, "chart", "charts/kick", "folder of the chart")
	flag.StringVar(&r.commands, "commands", "cmd", "folder with one subfolder for each command")
	flag.StringVar(&r.out, "out", "dist", "output folder, which is emptied first")
	flag.BoolVar(&r.installOnly, "trial", false, "build only the binaries, the images and the chart, which suffice to install KICK")
	flag.StringVar(&r.addresses.repository, "repository", "", "OWNER/NAME on GitHub, from which the links and the name of the image follow")
	flag.StringVar(&r.addresses.image, "image", "",
		"the image without a tag; by default it follows from -repository, or else from the chart")
	flag.StringVar(&r.addresses.charts, "charts", "", "where -publish puts the chart; IMAGE/charts by default")
	publish := flag.Bool("publish", false, "build nothing, and push the release in -out to the address that -repository or -image names")
	flag.Parse()
	do := r.run
	if *publish {
		do = r.publish
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := do(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

// release is one set of things to publish.
type release struct {
	startedAt                        time.Time
	installOnly                      bool
	version, platforms               string
	addresses                        addresses
	image                            name.Tag
	imageInSources                   string // the repository in the chart's values.yaml
	helm, cyclonedx                  string
	chart, commands, out             string
	binaries                         []binary
	chartArchive, manifest, checksum string // names of files in out
}

// step is a part of the work. With -trial, only the steps that an installation needs run.
type step struct {
	name             string
	do               func(context.Context) error
	neededForInstall bool
}

// run builds everything and checks it.
func (r *release) run(ctx context.Context) error {
	if err := r.plan(); err != nil {
		return err
	}
	if err := r.clear(); err != nil {
		return err
	}
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}
	for _, step := range []step{
		{"compare the version with the chart", r.checkTag, false},
		{"build the binaries", r.buildBinaries, true},
		{"write the SBOMs", r.writeSBOMs, false},
		{"assemble the images", r.assembleImages, true},
		{"pack the plugin", r.packPlugins, false},
		{"write the krew manifest", r.writeKrewManifest, false},
		{"package the chart", r.packageChart, true},
		{"render the chart", r.renderManifest, false},
		{"extract the alert rules", r.extractAlerts, false},
		{"write the release notes", r.writeNotes, false},
		{"write the checksums", r.writeChecksums, false},
		{"check the release", r.check, false},
	} {
		if r.installOnly && !step.neededForInstall {
			continue
		}
		r.progress("%s", step.name)
		if err := step.do(ctx); err != nil {
			return wrapError(step.name, err)
		}
	}
	r.progress("%s contains release %s, whose chart runs %s", r.out, r.version, r.image)
	return nil
}

// plan names the files of the release.
func (r *release) plan() error {
	if !validVersion.MatchString(r.version) {
		return fmt.Errorf("-version=%q is not a valid version: it must begin with a letter or a digit, have at most 63 characters, and "+
			"consist of letters, digits, dots, hyphens and underscores", r.version)
	}
	commands, err := commandsIn(r.commands)
	if err != nil {
		return err
	}
	for _, command := range commands {
		r.binaries = append(r.binaries, binariesOf(command)...)
	}
	chosen, err := parsePlatforms(r.platforms)
	if err != nil {
		return err
	}
	r.binaries = slices.DeleteFunc(r.binaries, func(b binary) bool { return !slices.Contains(chosen, b.platform) })
	if err := r.addresses.complete(); err != nil {
		return err
	}
	if err := r.nameImage(); err != nil {
		return err
	}
	r.chartArchive = fmt.Sprintf("%s-%s.tgz", filepath.Base(r.chart), chartVersion(r.version))
	r.manifest = "install.yaml"
	r.checksum = "SHA256SUMS"
	return nil
}

// clear removes an earlier release, and refuses to remove anything else.
func (r *release) clear() error {
	entries, err := os.ReadDir(r.out)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read -out: %w", err)
	}
	for _, entry := range entries {
		if entry.IsDir() {
			return fmt.Errorf("-out=%s contains the folder %s, which is not part of a release: empty it yourself", r.out, entry.Name())
		}
	}
	return os.RemoveAll(r.out)
}

// checkTag refuses a git tag whose chart asks for another image, because people also install the chart from a clone. Any other
// version is a snapshot, and only its packaged chart fits it.
func (r *release) checkTag(ctx context.Context) error {
	var chart struct{ Version, AppVersion string }
	path := filepath.Join(r.chart, "Chart.yaml")
	if err := readYAML(path, &chart); err != nil {
		return err
	}
	if chart.AppVersion == r.version && chart.Version == chartVersion(r.version) {
		return nil
	}
	tag, _ := command(ctx, nil, "git", "tag", "--list", r.version) // Sources outside git have no tags.
	if strings.TrimSpace(tag) != "" {
		return fmt.Errorf("%s does not match the git tag: write version: %s and appVersion: %s there, and tag that commit",
			path, chartVersion(r.version), r.version)
	}
	r.progress("%s is a snapshot: install it from %s, since %s is at %s", r.version, r.path(r.chartArchive), r.chart, chart.AppVersion)
	return nil
}

// check reads the release back and reports all errors at once.
func (r *release) check(ctx context.Context) error {
	errs := []error{checkFiles(r), checkSums(r), checkChart(r), checkManifest(r)}
	for _, b := range r.binaries {
		errs = append(errs, checkBinary(ctx, r, b), checkSBOM(r, b))
	}
	for _, b := range r.binariesFor(managerCommand) {
		errs = append(errs, wrapError(r.imageArchive(b), checkImage(ctx, r, b)))
	}
	for _, b := range r.binariesFor(pluginCommand) {
		errs = append(errs, wrapError(krewManifest, checkKrew(r, b)))
	}
	return errors.Join(errs...)
}

// progress prints a line with the time since the release began.
func (r *release) progress(format string, arguments ...any) {
	fmt.Printf("%4ds %s\n", int(time.Since(r.startedAt).Seconds()), fmt.Sprintf(format, arguments...))
}

func readYAML(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return wrapError(path, yaml.Unmarshal(text, into))
}
