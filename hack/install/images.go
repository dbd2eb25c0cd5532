package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// deliverImages gets the built images to where the nodes find them, and returns their tag.
func (in installer) deliverImages(ctx context.Context, plan delivery) (string, error) {
	var images []v1.Image
	for _, architecture := range plan.architectures {
		archive := fmt.Sprintf("kick-image_%s_linux_%s.tar", in.version, architecture)
		image, err := tarball.ImageFromPath(filepath.Join(buildDir, archive), nil)
		if err != nil {
			return "", fmt.Errorf("read the image for %s: %w", architecture, err)
		}
		images = append(images, image)
	}
	tag, err := tagOf(plan.repository, in.version, images)
	if err != nil {
		return "", fmt.Errorf("name the image: %w", err)
	}
	if plan.loader != nil {
		return tag.TagStr(), in.load(ctx, plan.loader, tag, images[0])
	}
	in.printf("\nPushing %s", tag)
	if err := push(ctx, tag, plan.architectures, images); err != nil {
		return "", fmt.Errorf("push %s: %w\nThe credentials come from Docker's config.json, as `docker login %s` writes it",
			tag, err, tag.RegistryStr())
	}
	return tag.TagStr(), nil
}

// tagOf adds a hash of the content to the version. Two edits of one commit have the same version, and only a new tag replaces the Pods.
func tagOf(repository, version string, images []v1.Image) (name.Tag, error) {
	var ids []byte
	for _, image := range images {
		id, err := image.ConfigName()
		if err != nil {
			return name.Tag{}, err
		}
		ids = append(ids, id.Hex...)
	}
	sum := sha256.Sum256(ids)
	return name.NewTag(fmt.Sprintf("%s:%s-%x", repository, version, sum[:6]))
}

func push(ctx context.Context, tag name.Tag, architectures []string, images []v1.Image) error {
	index := mutate.IndexMediaType(empty.Index, types.DockerManifestList)
	for i, image := range images {
		runsOn := &v1.Platform{OS: "linux", Architecture: architectures[i]}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Platform: runsOn})
	}
	return remote.WriteIndex(tag, index, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain))
}
