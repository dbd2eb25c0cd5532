package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	"sigs.k8s.io/yaml"
)

// nameImage takes the repository from the chart, so that the chart asks for the image that the release holds.
func (r *release) nameImage() (err error) {
	var values struct{ Image struct{ Repository string } }
	if err := readYAML(filepath.Join(r.chart, "values.yaml"), &values); err != nil {
		return err
	}
	if r.image, err = name.NewTag(values.Image.Repository + ":" + r.version); err != nil {
		return fmt.Errorf("image.repository of the chart: %w", err)
	}
	return nil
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
		return fmt.Errorf("%s does not fit the git tag: write version: %s and appVersion: %s there, and tag that commit",
			path, chartVersion(r.version), r.version)
	}
	r.progress("%s is a snapshot: install it from %s, since %s is at %s", r.version, r.path(r.chartArchive), r.chart, chart.AppVersion)
	return nil
}

func readYAML(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return about(path, yaml.Unmarshal(text, into))
}
