package podreport

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// PodCheck decides which change of a source one Pod is compared with. KICK's check of a workload covers only the keys of the template.
type PodCheck struct {
	// Use has the Pod and the source. Its Stale is by OfWorkload, and Result fills in the Reference and the times of the change.
	Use    PodUse
	Source sourceref.Source
	// Template is the reference of the owner's Pod template.
	Template sourceref.Reference
	// OfWorkload is KICK's result for the owner, nil if KICK does not follow the source for it.
	OfWorkload *freshness.ChangeResult
	// Keys are the only keys that count, empty for all.
	Keys []string
	// Record is the record of the current version, nil for none.
	Record *sourcerecord.Record
	// ValuesRead is true if the plugin has read the source, and has found PresentKeys.
	ValuesRead  bool
	PresentKeys []string
	// Observe computes the last change of the keys of a reference. It is nil if the source is missing or forbidden.
	Observe func(sourceref.Reference) *assess.Observed
}

// Result says whether the Pod, which has to use the source, has the current value. An unaffected Pod reads none of the Keys.
func (c PodCheck) Result() (result PodResult, unaffected bool) {
	refs := c.Use.Pod.RefsTo(c.Source)
	reference := sourceref.Merge(refs)[0]
	result = PodResult{UpToDate, "the Pod reads none of the keys that you named"}
	if unaffected = len(c.Keys) > 0 && !slices.ContainsFunc(c.Keys, reference.Reads); !unaffected {
		result = c.compare(reference).Result()
	}
	if key := c.removedKey(refs); key != "" && !result.State.Stale() {
		result = PodResult{Deleted, "the Pod started with the key " + key + ", which no longer exists"}
	}
	return result, unaffected
}

// compare completes the use, with KICK's result if that settles it, and otherwise with a check of the Pod's own keys.
func (c PodCheck) compare(reference sourceref.Reference) PodUse {
	use := c.Use
	use.Reference = reference
	checked := c.OfWorkload != nil && !use.Trusted
	otherKeys := reference.ReadsMoreThan(c.Template)
	covered := checked && !otherKeys
	settled := covered || use.Stale
	narrowed := len(c.Keys) > 0
	if narrowed { // The Pod may only lack a change of other keys.
		use.Reference = reference.OnlyKeys(c.Keys)
		settled = covered && !use.Stale
	}
	if settled || c.Observe == nil {
		return c.withChange(use, c.OfWorkload)
	}
	observed := c.Observe(use.Reference)
	use.ImmutableRecreated = use.ImmutableRecreated || len(observed.ImmutableRecreated) > 0
	changes := freshness.Changes{c.Source: observed.Changes[c.Source]}
	later := c.OfWorkload != nil && otherKeys && changes[c.Source].Truncate(time.Second).After(c.OfWorkload.ChangedAt)
	if checked && !later && !narrowed {
		return c.withChange(use, c.OfWorkload)
	}
	evidence := freshness.Evidence{Creations: observed.Creations, SameContentPeriods: observed.SameContentPeriods,
		Pods: []freshness.Pod{*use.Pod}}
	own := freshness.Check(evidence, changes).Of(changes)[0]
	use.Trusted = use.Trusted && !later
	use.Stale = own.StalePods()[use.Pod.Name]
	return c.withChange(use, own)
}

// withChange adds the times of a result, which may be nil.
func (c PodCheck) withChange(use PodUse, result *freshness.ChangeResult) PodUse {
	if result == nil {
		return use
	}
	use.ChangedAt = result.ChangedAt
	foundAtFirstRead := c.Record != nil && result.ChangedAt.Equal(c.Record.FirstReadAt) && c.Record.CreationAt(result.ChangedAt) == nil
	if foundAtFirstRead && result.Proof != freshness.ByRestart {
		use.UnorderedWrite = result.ChangedAt
	}
	return use
}

// removedKey names a key that the source lacks, and without which a container of the Pod could not have started. It is empty for none.
// Nothing else shows such a removal without KICK's record.
func (c PodCheck) removedKey(refs []sourceref.Reference) string {
	started := func(reader sourceref.Reader) bool { return !c.Use.Pod.Starts[reader.Container].First.IsZero() }
	for _, ref := range refs {
		for _, key := range ref.RequiredKeys {
			if c.ValuesRead && !slices.Contains(c.PresentKeys, key) && slices.ContainsFunc(ref.Readers, started) {
				return key
			}
		}
	}
	return ""
}
