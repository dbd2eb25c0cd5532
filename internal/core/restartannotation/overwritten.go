// Package restartannotation remembers the values of restartedAt that KICK's stamp has overwritten. A manifest may still hold such a value,
// and its tool will write it back. The record travels in the write of the stamp and stays on the workload, because revisions and
// requests do not last.
package restartannotation

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
)

// OverwrittenKey holds the record on a workload.
const OverwrittenKey = "kick.dev/displaced-stamps"

// maxOverwritten is how many values a record keeps. A rollback of a release brings an earlier one back.
const maxOverwritten = 8

// Overwritten lists the values that KICK has overwritten on one workload.
type Overwritten struct {
	// By is KICK's latest stamp.
	By string `json:"by"`
	// Digests stand for the values, which may have any length. The newest comes first.
	Digests []string `json:"digests"`
	// Signature proves that KICK made the record. Every editor of a workload can write the annotation.
	Signature []byte `json:"signature"`
}

// OverwrittenFrom reads the record among annotations. It returns the zero record if there is no readable one.
func OverwrittenFrom(annotations map[string]string) Overwritten {
	var found Overwritten
	if json.Unmarshal([]byte(annotations[OverwrittenKey]), &found) != nil {
		return Overwritten{}
	}
	return found
}

// Has reports whether the record lists a value.
func (r Overwritten) Has(value string) bool { return slices.Contains(r.Digests, digest(value)) }

// With returns the record with one more value.
func (r Overwritten) With(value string) Overwritten {
	added := digest(value)
	others := slices.DeleteFunc(slices.Clone(r.Digests), func(other string) bool { return other == added })
	r.Digests = append([]string{added}, others[:min(len(others), maxOverwritten-1)]...)
	return r
}

// Sign returns the value of the annotation that goes with a new stamp. It is empty for a record without values. The signature
// covers the workload's name and not its UID, so that it outlasts the restore of a backup.
func (r Overwritten) Sign(key []byte, workload, stamp string) (string, error) {
	if len(r.Digests) == 0 {
		return "", nil
	}
	r.By = stamp
	r.Signature = r.signature(key, workload)
	text, err := json.Marshal(r)
	return string(text), err
}

// Verify reports whether KICK made the record for this workload.
func (r Overwritten) Verify(key []byte, workload string) bool {
	return hmac.Equal(r.Signature, r.signature(key, workload))
}

// signature shares its key with the fingerprints. Their input begins with a zero byte, so no signature is a fingerprint.
func (r Overwritten) signature(key []byte, workload string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(fmt.Appendf(nil, "displaced %q %q %q", workload, r.By, r.Digests))
	return mac.Sum(nil)
}

func digest(value string) string {
	sum := sha256.Sum256([]byte(value))
	return hex.EncodeToString(sum[:12])
}
