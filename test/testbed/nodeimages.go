package testbed

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

const (
	// NodeRegistry is the address under which a real node knows its registry. It can pull from no other.
	NodeRegistry = "127.0.0.1:5000"
	// BusyboxImage is always in that registry. It sleeps unless a Pod gives it a command.
	BusyboxImage = NodeRegistry + "/busybox:1"
	// mirroredBusybox is where the node looks for Docker Hub's busybox:1.
	mirroredBusybox = NodeRegistry + "/library/busybox:1"
	// pauseImage holds the namespaces of each Pod.
	pauseImage = BusyboxImage
)

// startRegistry serves images from memory until the node process ends.
func (n NodeBinaries) startRegistry(ctx context.Context) error {
	listener, err := net.Listen("tcp", NodeRegistry)
	if err != nil {
		return fmt.Errorf("start the registry: %w", err)
	}
	go func() { _ = http.Serve(listener, registry.New(registry.Logger(log.New(io.Discard, "", 0)))) }()
	busybox := n.program("busybox")
	applets, err := output(exec.CommandContext(ctx, busybox, "--list"))
	if err != nil {
		return err
	}
	image, err := ImageOf(busybox, strings.Fields(applets)...)
	if err != nil {
		return err
	}
	if image, err = mutate.Config(image, v1.Config{Env: []string{"PATH=/bin"}, Cmd: []string{"sleep", "2147483647"}}); err != nil {
		return fmt.Errorf("assemble the image of busybox: %w", err)
	}
	return errors.Join(push(ctx, BusyboxImage, image), push(ctx, mirroredBusybox, image))
}

// ImageOf returns an image that runs a static program, which it holds in /bin under its own name and under the aliases.
func ImageOf(program string, aliases ...string) (v1.Image, error) {
	content, err := os.ReadFile(program)
	if err != nil {
		return nil, fmt.Errorf("assemble an image: %w", err)
	}
	file := filepath.Base(program)
	var layer bytes.Buffer
	archive := tar.NewWriter(&layer)
	headerErr := archive.WriteHeader(&tar.Header{Name: "bin/" + file, Mode: 0o755, Size: int64(len(content))})
	_, err = archive.Write(content)
	for _, alias := range aliases {
		if alias != file {
			err = errors.Join(err, archive.WriteHeader(&tar.Header{Name: "bin/" + alias, Typeflag: tar.TypeSymlink, Linkname: file}))
		}
	}
	base, baseErr := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		OS: "linux", Architecture: runtime.GOARCH, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{Entrypoint: []string{"/bin/" + file}},
	})
	if err := errors.Join(headerErr, err, archive.Close(), baseErr); err != nil {
		return nil, fmt.Errorf("assemble an image: %w", err)
	}
	return mutate.AppendLayers(base, static.NewLayer(layer.Bytes(), types.DockerUncompressedLayer))
}

// Registry is the address of the node's registry on the machine. The node can pull by that address too.
func (n *RealNode) Registry() string { return n.address.Registry }

// Push stores an image in the node's registry, under a name that begins with NodeRegistry.
func (n *RealNode) Push(ctx context.Context, reference string, image v1.Image) error {
	path, found := strings.CutPrefix(reference, NodeRegistry+"/")
	if !found {
		return fmt.Errorf("push %s: the node's registry is %s", reference, NodeRegistry)
	}
	return push(ctx, n.address.Registry+"/"+path, image)
}

func push(ctx context.Context, reference string, image v1.Image) error {
	tag, err := name.NewTag(reference)
	if err == nil {
		err = remote.Write(tag, image, remote.WithContext(ctx))
	}
	if err != nil {
		return fmt.Errorf("push %s: %w", reference, err)
	}
	return nil
}

// Load gives the node the images of an archive for `docker load`, under the names that they have there.
func (n *RealNode) Load(ctx context.Context, archive string) error {
	archive, err := filepath.Abs(archive)
	if err == nil {
		err = n.runInside(ctx, "ctr", "--namespace=k8s.io", "images", "import", archive)
	}
	if err != nil {
		return fmt.Errorf("load an image: %w", err)
	}
	return nil
}
