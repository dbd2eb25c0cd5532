package request

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// maxNameLength is the longest object name that the API server accepts, in bytes.
const maxNameLength = 253

// hashLength is the number of hexadecimal digits that make a truncated name unique.
const hashLength = 16

// Name is the name of the one request of a workload: its kind in lower case, a hyphen and its name. A name too long
// for an object is truncated and ends in a hash of the full name.
func Name(kind v1alpha1.WorkloadKind, workload string) string {
	name := strings.ToLower(string(kind)) + "-" + workload
	if len(name) <= maxNameLength {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	kept := strings.TrimRight(name[:maxNameLength-hashLength-1], ".-")
	return kept + "-" + hex.EncodeToString(sum[:])[:hashLength]
}

// Labels are the labels of a new request. They exclude the request from Velero's backups, because a restore gives the workload another UID.
func Labels() map[string]string { return map[string]string{"velero.io/exclude-from-backup": "true"} }
