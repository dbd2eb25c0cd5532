package restartannotation

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
)

// OverwrittenKey (Annotation): holds hashes of the `restartedAt` values that KICK has overwritten, in case a manifest writes one back.
// On: Workload.
// Set by: KICK.
const OverwrittenKey = "kick.dev/displaced-stamps"

// maxOverwritten is how many values a record keeps. The rollback of a release brings an earlier value back.
const maxOverwritten = 8

// Overwritten lists the values of restartedAt that KICK has overwritten on one workload. A manifest may still contain such a value, and
// its tool will write the value back. KICK writes the record in the same patch as its own stamp. The record stays on the workload, because
// revisions and requests are deleted over time.
type Overwritten struct {
	// By is KICK's latest stamp.
	By string `json:"by"`
	// Digests are hashes of the values, which may have any length. The newest comes first.
	Digests []string `json:"digests"`
	// Signature proves that KICK made the record. Anyone who may edit a workload can write the annotation.
	Signature []byte `json:"signature"`
}

// OverwrittenFrom reads the record from annotations. It returns the zero value if the annotation is missing or does not parse.
func OverwrittenFrom(annotations map[string]string) Overwritten {
	var found Overwritten
	if json.Unmarshal([]byte(annotations[OverwrittenKey]), &found) != nil {
		return Overwritten{}
	}
	return found
}

// Has reports whether the record lists a value.
func (o Overwritten) Has(value string) bool { return slices.Contains(o.Digests, digest(value)) }

// With returns the record with one more value.
func (o Overwritten) With(value string) Overwritten {
	added := digest(value)
	others := slices.DeleteFunc(slices.Clone(o.Digests), func(other string) bool { return other == added })
	o.Digests = append([]string{added}, others[:min(len(others), maxOverwritten-1)]...)
	return o
}

// Sign returns the value of the annotation that is written with a new stamp. It is empty for a record without values. The signature covers
// the workload's name and not its UID, so that it stays valid after the restore of a backup.
func (o Overwritten) Sign(key []byte, workload, stamp string) (string, error) {
	if len(o.Digests) == 0 {
		return "", nil
	}
	o.By = stamp
	o.Signature = o.signature(key, workload)
	text, err := json.Marshal(o)
	return string(text), err
}

// Verify reports whether KICK made the record for this workload.
func (o Overwritten) Verify(key []byte, workload string) bool {
	return hmac.Equal(o.Signature, o.signature(key, workload))
}

// signature shares its key with the fingerprints. The input of a fingerprint begins with a zero byte, so no signature is a fingerprint.
func (o Overwritten) signature(key []byte, workload string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(fmt.Appendf(nil, "displaced %q %q %q", workload, o.By, o.Digests))
	return mac.Sum(nil)
}

func digest(value string) string {
	sum := sha256.Sum256([]byte(value))
	return hex.EncodeToString(sum[:12])
}
