package main

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// caBundleFile is the first place in which Go looks for public CAs on Linux. Receivers of messages and traces need them.
const caBundleFile = "etc/ssl/certs/ca-certificates.crt"

const licensesFolder = "licenses/"

// imageArchive is for `docker load`, whose format holds one architecture for a tag.
func (r *release) imageArchive(b binary) string {
	return fmt.Sprintf("kick-image_%s_%s_%s.tar", r.version, b.os, b.arch)
}

// indexArchive is for registries. It holds all architectures under one tag, as an OCI image layout.
func (r *release) indexArchive() string { return fmt.Sprintf("kick-image_%s.oci.tar", r.version) }

// sourceLabel lets GitHub's registry link a package to its repository.
const sourceLabel = "org.opencontainers.image.source"

func (r *release) imageConfig() v1.Config {
	return v1.Config{
		User:       "65532:65532",
		Entrypoint: []string{"/" + managerCommand},
		Labels: map[string]string{
			"org.opencontainers.image.title":       "kick",
			"org.opencontainers.image.description": "Restarts workloads when a Secret or ConfigMap that they use changes",
			sourceLabel:                            r.addresses.home(),
			"org.opencontainers.image.licenses":    "Apache-2.0",
			"org.opencontainers.image.version":     r.version,
		},
	}
}

// caBundle returns Mozilla's CAs from a pinned module. The CAs of the building machine could include private ones.
func caBundle() []byte {
	var all []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil { // PEM cannot say that a CA is distrusted from some date on.
			all = append(all, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return all
}

func (r *release) assembleImages(ctx context.Context) error {
	var images []mutate.IndexAddendum
	for _, b := range r.binariesFor(managerCommand) {
		image, err := r.imageOf(ctx, b)
		if err != nil {
			return fmt.Errorf("assemble the image for %s: %w", b.platform, err)
		}
		if err := tarball.WriteToFile(r.path(r.imageArchive(b)), r.image, image); err != nil {
			return fmt.Errorf("write %s: %w", r.imageArchive(b), err)
		}
		runsOn := &v1.Platform{OS: b.os, Architecture: b.arch}
		images = append(images, mutate.IndexAddendum{Add: image, Platform: runsOn})
	}
	if len(images) == 0 {
		return nil
	}
	return r.writeIndex(mutate.AppendManifests(empty.Index, images...))
}

func (r *release) imageOf(ctx context.Context, b binary) (v1.Image, error) {
	program, err := os.ReadFile(r.path(b.file()))
	if err != nil {
		return nil, err
	}
	legal, err := r.legalEntries(ctx, b, licensesFolder)
	if err != nil {
		return nil, err
	}
	files, err := pack(append([]entry{
		{"etc/", executable, nil}, {"etc/ssl/", executable, nil}, {"etc/ssl/certs/", executable, nil},
		{caBundleFile, readable, caBundle()}, {managerCommand, executable, program}, {licensesFolder, executable, nil},
		{licensesFolder + caNoticeFile, readable, []byte(caNotice)},
	}, legal...)...)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(files)), nil },
		tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	base, err = mutate.ConfigFile(base, &v1.ConfigFile{
		OS: b.os, Architecture: b.arch, Config: r.imageConfig(), RootFS: v1.RootFS{Type: "layers"},
	})
	if err != nil {
		return nil, err
	}
	return mutate.AppendLayers(base, layer)
}

func (r *release) writeIndex(index v1.ImageIndex) error {
	folder, err := os.MkdirTemp("", "kick-image-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	names := map[string]string{"org.opencontainers.image.ref.name": r.version, "io.containerd.image.name": r.image.String()}
	named := mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: index, Annotations: names})
	if _, err := layout.Write(folder, named); err != nil {
		return fmt.Errorf("write %s: %w", r.indexArchive(), err)
	}
	entries, err := entriesOf(os.DirFS(folder))
	if err != nil {
		return err
	}
	return packFile(r.path(r.indexArchive()), entries...)
}

// checkImage finds the image by the name that the chart asks for, unpacks it, and starts it if this machine can.
func checkImage(ctx context.Context, r *release, b binary) error {
	image, err := tarball.ImageFromPath(r.path(r.imageArchive(b)), &r.image)
	if err != nil {
		return err
	}
	config, err := image.ConfigFile()
	if err != nil {
		return err
	}
	if got := (platform{config.OS, config.Architecture}); got != b.platform {
		return fmt.Errorf("the image is for %s", got)
	}
	flat := mutate.Extract(image)
	files, err := unpack(flat)
	if err := errors.Join(err, flat.Close()); err != nil {
		return err
	}
	program := files[strings.TrimPrefix(strings.Join(config.Config.Entrypoint, " "), "/")]
	if err := checkPacked(r, program, b); err != nil {
		return err
	}
	return checkStart(ctx, r, b, program.content)
}
