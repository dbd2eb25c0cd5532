package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/hack/internal/dockerhub"
)

// digestsFile lists what was pushed, as a reference by digest on each line. `make sign` reads it.
const digestsFile = "digests.txt"

// The media types by which Helm knows a chart in a registry.
const (
	helmConfig types.MediaType = "application/vnd.cncf.helm.config.v1+json"
	helmChart  types.MediaType = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
)

// upload is a manifest for a tag. blobs are the parts that the library does not find by itself.
type upload struct {
	tag      name.Tag
	manifest remote.Taggable
	blobs    []v1.Layer
	digest   v1.Hash
}

// publish pushes the release that lies in the output folder. The image goes first, so that no chart asks for a missing image.
func (r *release) publish(ctx context.Context) error {
	if err := r.plan(); err != nil {
		return err
	}
	if r.addresses.image == "" {
		return errors.New("name where to push: REPOSITORY=OWNER/NAME for GitHub's registry, or IMAGE=REGISTRY/PATH")
	}
	if err := os.RemoveAll(r.path(digestsFile)); err != nil {
		return err
	}
	if err := r.checkUnchanged(r.indexArchive(), r.chartArchive); err != nil {
		return fmt.Errorf("%w: run `make release` with the same VERSION, and with a platform for Linux", err)
	}
	folder, err := os.MkdirTemp("", "kick-publish-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	image, err := r.imageUpload(folder)
	if err != nil {
		return err
	}
	chart, err := r.chartUpload()
	if err != nil {
		return err
	}
	if chart.tag.Name() == image.tag.Name() {
		return fmt.Errorf("the chart would replace the image %s: begin VERSION with a v, or choose another IMAGE or CHARTS", image.tag)
	}
	return r.push(ctx, image, chart)
}

func (r *release) push(ctx context.Context, uploads ...upload) error {
	options := []remote.Option{remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain)}
	for _, u := range uploads {
		if err := u.checkTagUnused(options); err != nil {
			return err
		}
	}
	var digests strings.Builder
	for _, u := range uploads {
		err := u.send(options)
		if hasStatus(err, http.StatusUnauthorized, http.StatusForbidden) {
			return fmt.Errorf("no permission to push %s: run `docker login %s` as a user with push permission, or set DOCKER_CONFIG: %w",
				u.tag, u.tag.RegistryStr(), err)
		}
		if err != nil {
			return fmt.Errorf("push %s: %w", u.tag, err)
		}
		r.progress("pushed %s as %s", u.tag, u.digest)
		fmt.Fprintln(&digests, u.tag.Digest(u.digest.String()))
	}
	return os.WriteFile(r.path(digestsFile), []byte(digests.String()), readable)
}

// checkUnchanged compares files with the checksums that the build wrote.
func (r *release) checkUnchanged(files ...string) error {
	list, err := os.ReadFile(r.path(r.checksum))
	if err != nil {
		return err
	}
	for _, file := range files {
		sum, err := sha256Of(r.path(file))
		if err != nil {
			return err
		}
		if !strings.Contains(string(list), sum+"  "+file+"\n") {
			return fmt.Errorf("%s does not match %s", r.path(file), r.checksum)
		}
	}
	return nil
}

// tagIn refuses an address without a registry, for which the library would choose Docker Hub.
func tagIn(address, version string) (name.Tag, error) {
	tag, err := name.NewTag(address+":"+version, name.StrictValidation)
	if err != nil {
		return tag, fmt.Errorf("%s is not a full address: write REGISTRY/PATH, such as registry.example.com/team/kick: %w", address, err)
	}
	if dockerhub.Nested(tag.Repository) {
		user, _, _ := strings.Cut(tag.RepositoryStr(), "/")
		return tag, fmt.Errorf("%s is a nested path, which Docker Hub refuses: write IMAGE=docker.io/%[2]s/NAME CHARTS=docker.io/%[2]s",
			address, user)
	}
	return tag, nil
}

// imageUpload unpacks the image into a folder, from which the push reads.
func (r *release) imageUpload(folder string) (u upload, err error) {
	if u.tag, err = tagIn(r.addresses.image, r.version); err != nil {
		return u, err
	}
	files, err := unpackFile(r.path(r.indexArchive()))
	if err != nil {
		return u, err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return u, err
	}
	defer func() { _ = root.Close() }()
	for path, file := range files {
		if err := errors.Join(root.MkdirAll(filepath.Dir(path), executable), root.WriteFile(path, file.content, readable)); err != nil {
			return u, err
		}
	}
	top, err := layout.ImageIndexFromPath(folder)
	if err != nil {
		return u, err
	}
	tags, err := top.IndexManifest()
	if err != nil {
		return u, err
	}
	if len(tags.Manifests) != 1 {
		return u, fmt.Errorf("%s has %d tags, want one", r.indexArchive(), len(tags.Manifests))
	}
	u.digest = tags.Manifests[0].Digest
	u.manifest, err = top.ImageIndex(u.digest)
	return u, err
}

// chartUpload has the form that `helm push` writes. Helm's own push would add the time, and with it a new digest on each run.
func (r *release) chartUpload() (u upload, err error) {
	if u.tag, err = tagIn(r.addresses.charts+"/"+releaseName, chartVersion(r.version)); err != nil {
		return u, err
	}
	files, err := unpackFile(r.path(r.chartArchive))
	if err != nil {
		return u, err
	}
	var values chartValues
	var chart struct{ Home string }
	defaults := files[releaseName+"/values.yaml"].content
	metadata := files[releaseName+"/Chart.yaml"].content
	if err := errors.Join(yaml.Unmarshal(defaults, &values), yaml.Unmarshal(metadata, &chart)); err != nil {
		return u, wrapError(r.chartArchive, err)
	}
	if values.Image.Repository != r.addresses.image {
		return u, fmt.Errorf("%s runs the image %s, not %s: run `make release` with the same REPOSITORY and IMAGE",
			r.path(r.chartArchive), values.Image.Repository, r.addresses.image)
	}
	config, err := yaml.YAMLToJSON(metadata)
	if err != nil {
		return u, err
	}
	archive, err := os.ReadFile(r.path(r.chartArchive))
	if err != nil {
		return u, err
	}
	manifest, err := json.Marshal(v1.Manifest{
		SchemaVersion: 2, MediaType: types.OCIManifestSchema1, Annotations: map[string]string{sourceLabel: chart.Home},
		Config: describe(config, helmConfig), Layers: []v1.Descriptor{describe(archive, helmChart)},
	})
	u.blobs = []v1.Layer{static.NewLayer(config, helmConfig), static.NewLayer(archive, helmChart)}
	u.manifest = ociManifest(manifest)
	u.digest = describe(manifest, types.OCIManifestSchema1).Digest
	return u, err
}

func describe(content []byte, mediaType types.MediaType) v1.Descriptor {
	digest, size, _ := v1.SHA256(bytes.NewReader(content)) // Reading from memory cannot fail.
	return v1.Descriptor{MediaType: mediaType, Digest: digest, Size: size}
}

// ociManifest is a manifest that the library pushes as it is.
type ociManifest []byte

func (m ociManifest) RawManifest() ([]byte, error)      { return m, nil }
func (ociManifest) MediaType() (types.MediaType, error) { return types.OCIManifestSchema1, nil }

// checkTagUnused refuses to give a published version other content, because nodes keep the image that they have pulled.
func (u upload) checkTagUnused(options []remote.Option) error {
	existing, err := remote.Get(u.tag, options...)
	switch {
	case hasStatus(err, http.StatusNotFound, http.StatusUnauthorized, http.StatusForbidden):
		return nil // Some registries deny access to a repository that does not exist yet. The push reports a real denial.
	case err != nil:
		return fmt.Errorf("look for %s: %w", u.tag, err)
	case existing.Digest != u.digest:
		return fmt.Errorf("%s is already published with other content (%s): release another VERSION, or delete the published one",
			u.tag, existing.Digest)
	}
	return nil
}

func (u upload) send(options []remote.Option) error {
	for _, blob := range u.blobs {
		if err := remote.WriteLayer(u.tag.Repository, blob, options...); err != nil {
			return err
		}
	}
	return remote.Push(u.tag, u.manifest, options...)
}

// hasStatus reports whether an error is a registry's response with one of these statuses.
func hasStatus(err error, statuses ...int) bool {
	answer, ok := errors.AsType[*transport.Error](err)
	return ok && slices.Contains(statuses, answer.StatusCode)
}
