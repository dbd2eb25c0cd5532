package restartannotation

import (
	"encoding/json"
	"maps"
)

// DeclaredKey (Annotation): with `guard: Redirect`, holds a hash of the last `restartedAt` value from each deployment tool, so that the
// same value requests no second restart.
// On: Workload.
// Set by: KICK.
const DeclaredKey = "kick.dev/redirected-values"

// maxDeclared is how many field managers a record keeps.
const maxDeclared = 8

// Declared maps a field manager to the digest of its last redirected value. That value never reaches the Pod template, so a tool that has
// it in a manifest writes it again with each deploy. The record needs no signature, because it can only drop the writer's own restart.
type Declared map[string]string

// DeclaredFrom reads the record from annotations. It is empty if the annotation is missing or does not parse.
func DeclaredFrom(annotations map[string]string) Declared {
	var found Declared
	if json.Unmarshal([]byte(annotations[DeclaredKey]), &found) != nil {
		return nil
	}
	return found
}

// Repeats reports whether the value is the last one from the field manager.
func (d Declared) Repeats(manager, value string) bool { return d[manager] == digest(value) }

// With returns the value of the annotation after a field manager has written a value.
func (d Declared) With(manager, value string) string {
	updated := Declared{}
	if len(d) < maxDeclared || d[manager] != "" {
		maps.Copy(updated, d)
	}
	updated[manager] = digest(value)
	text, _ := json.Marshal(updated) // A map of strings always encodes.
	return string(text)
}
