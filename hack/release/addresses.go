package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
)

// upstream is the home that the sources name. The release of a fork replaces it.
const upstream = "https://github.com/kick-dev/kick"

// addresses are the destinations that the user has named. Each may be empty.
type addresses struct {
	repository string // OWNER/NAME on GitHub
	image      string // without a tag
	charts     string // the chart's own name is added, as by `helm push`
}

const pathPart = `[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*`

var (
	validRepository = regexp.MustCompile(`^[\w-]+/[\w.-]+$`)
	// validAddress is the grammar of registries. The library accepts more, which a registry would refuse only after the build.
	validAddress = regexp.MustCompile(`^([a-z0-9][a-z0-9.-]*(:\d+)?/)?` + pathPart + `(/` + pathPart + `)*$`)
)

// complete derives the addresses that follow from the named ones. Registries take no capitals, and GitHub ignores them.
func (a *addresses) complete() error {
	if a.repository != "" {
		if !validRepository.MatchString(a.repository) {
			return fmt.Errorf("REPOSITORY=%q is not a GitHub repository: write OWNER/NAME", a.repository)
		}
		a.repository = strings.ToLower(a.repository)
		a.image = cmp.Or(a.image, "ghcr.io/"+a.repository)
	}
	if a.image == "" {
		return nil
	}
	if !validAddress.MatchString(a.image) {
		return fmt.Errorf("%q is not a valid image name: write IMAGE=REGISTRY/PATH, in lower case and without a tag", a.image)
	}
	a.charts = cmp.Or(strings.TrimPrefix(a.charts, "oci://"), a.image+"/charts")
	if !validAddress.MatchString(a.charts + "/" + releaseName) {
		return fmt.Errorf("%q is not a valid chart repository: write CHARTS=REGISTRY/PATH, in lower case and without a tag", a.charts)
	}
	return nil
}

// home is the page of the repository.
func (a *addresses) home() string {
	if a.repository == "" {
		return upstream
	}
	return "https://github.com/" + a.repository
}

// chartValues is the part of values.yaml that names the image.
type chartValues struct{ Image struct{ Repository string } }

// nameImage falls back on the image that the chart asks for.
func (r *release) nameImage() (err error) {
	var values chartValues
	if err := readYAML(filepath.Join(r.chart, "values.yaml"), &values); err != nil {
		return err
	}
	r.imageInSources = values.Image.Repository
	r.image, err = name.NewTag(cmp.Or(r.addresses.image, r.imageInSources) + ":" + r.version)
	return wrapError("the name of the image", err)
}

// repackChart points the packaged chart at the image and the home of this release: its values, schema, links and runbooks.
// The new archive has the license, and no times, so a second build gives the same digest.
func (r *release) repackChart() error {
	files, err := unpackFile(r.path(r.chartArchive))
	if err != nil {
		return err
	}
	names := strings.NewReplacer(
		upstream, r.addresses.home(),
		r.imageInSources, cmp.Or(r.addresses.image, r.imageInSources),
		"](../../", "]("+r.addresses.home()+"/blob/"+r.version+"/", // The README's links to the manual.
	)
	license, err := os.ReadFile(licenseFile)
	if err != nil {
		return err
	}
	files[chartLicenseFile] = entry{content: license}
	var entries []entry
	for _, file := range slices.Sorted(maps.Keys(files)) {
		entries = append(entries, entry{file, readable, []byte(names.Replace(string(files[file].content)))})
	}
	return packFile(r.path(r.chartArchive), entries...)
}
