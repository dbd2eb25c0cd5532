package sourceref

import (
	"path"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// volumeSource is one Secret or ConfigMap whose content a volume holds.
type volumeSource struct {
	source Source
	// items are the keys that the volume holds, nil for all.
	items    []corev1.KeyToPath
	optional bool
}

// volumeSourcesOf lists the Secrets and ConfigMaps whose content a volume holds.
func volumeSourcesOf(volume *corev1.Volume) []volumeSource {
	var sources []volumeSource
	if from := volume.Secret; from != nil {
		sources = append(sources, volumeSource{Source{v1alpha1.Secret, from.SecretName}, from.Items, isTrue(from.Optional)})
	}
	if from := volume.ConfigMap; from != nil {
		sources = append(sources, volumeSource{Source{v1alpha1.ConfigMap, from.Name}, from.Items, isTrue(from.Optional)})
	}
	if volume.Projected == nil {
		return sources
	}
	for _, projection := range volume.Projected.Sources {
		if from := projection.Secret; from != nil {
			sources = append(sources, volumeSource{Source{v1alpha1.Secret, from.Name}, from.Items, isTrue(from.Optional)})
		}
		if from := projection.ConfigMap; from != nil {
			sources = append(sources, volumeSource{Source{v1alpha1.ConfigMap, from.Name}, from.Items, isTrue(from.Optional)})
		}
	}
	return sources
}

// references lists a reference to the source for each mount of its volume. The kubelet requires all items, whichever a mount shows.
func (v volumeSource) references(mounts []mount) (uses []Reference) {
	if len(mounts) == 0 {
		// The kubelet leaves such a volume out, so that no Pod waits for it.
		mounts = []mount{{}}
		v.optional = true
	}
	for _, m := range mounts {
		reference := newReference(v.source, Reader{Container: m.container, Channel: Volume}, v.optional, v.keysAt(m.subPath)...)
		reference.Optional = v.optional && m.container != ""
		if !v.optional {
			reference.RequiredKeys = v.keysAt("")
		}
		uses = append(uses, reference)
	}
	return uses
}

// keysAt lists the keys that a mount with this subPath shows. Nil means all keys.
func (v volumeSource) keysAt(subPath string) []string {
	if len(v.items) == 0 {
		if subPath == "" {
			return nil
		}
		key, _, _ := strings.Cut(subPath, "/")
		return []string{key}
	}
	var all, visible []string
	for _, item := range v.items {
		all = append(all, item.Key)
		if itemPath := cleanPath(item.Path); isWithin(itemPath, subPath) || isWithin(subPath, itemPath) {
			visible = append(visible, item.Key)
		}
	}
	if len(visible) == 0 {
		return all // A subPath that shows nothing is no reason to miss a change.
	}
	return visible
}

// cleanPath writes a path in a volume in its shortest form, empty for all of the volume. The API server accepts "./app.conf" and
// "app.conf/".
func cleanPath(name string) string { return strings.Trim(path.Clean("/"+name), "/") }

// withoutDataDir strips the kubelet's own directory from a subPath. The kubelet writes the files of a volume into a directory
// whose name begins with two dots, and links ..data to it. No key can begin with two dots.
func withoutDataDir(subPath string) string {
	if !strings.HasPrefix(subPath, "..") {
		return subPath
	}
	_, file, _ := strings.Cut(subPath, "/")
	return file
}

// isWithin reports whether a path is the directory or lies in it; everything lies in the empty path.
func isWithin(path, directory string) bool {
	return directory == "" || path == directory || strings.HasPrefix(path, directory+"/")
}

// mount is where a container sees a volume.
type mount struct {
	container string
	// subPath shows only a part of the volume, empty for all of it. An expression counts as all.
	subPath string
}

// Unmounted reports whether the reader stands for a volume that no container mounts.
func (r Reader) Unmounted() bool { return r.Channel == Volume && r.Container == "" }

// Unmounted reports whether the source is only in volumes that no container mounts.
func (r Reference) Unmounted() bool { return len(r.Readers) == 1 && r.Readers[0].Unmounted() }
