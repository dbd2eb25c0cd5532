package observation

import (
	"bytes"
	"slices"
)

// Synced reports whether the labels are those of a Secret that the Secrets Store CSI driver fills from the files of Pods. Every node
// rewrites such a Secret every few minutes, each from its own Pods.
func Synced(labels map[string]string) bool {
	return labels["secrets-store.csi.k8s.io/managed"] == "true"
}

// Regressed reports whether the last change brought back content that KICK knew before the content that it replaced.
func (r Record) Regressed() bool {
	if len(r.Earlier) == 0 {
		return false
	}
	first := func(digest []byte) int {
		return slices.IndexFunc(r.Earlier, func(stint Stint) bool { return bytes.Equal(stint.Digest, digest) })
	}
	present := first(r.Fingerprint)
	return present >= 0 && present < first(r.Earlier[len(r.Earlier)-1].Digest)
}
