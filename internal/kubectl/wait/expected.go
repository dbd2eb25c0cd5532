package wait

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
)

// addContents classifies the values of one copy, and reports whether it has all expected values.
func (p *sourceProgress) addContents(source *scan.Source, expected scan.Expected) (complete bool) {
	name := source.Entry() + " in namespace " + source.Namespace
	if source.Contents == nil {
		p.pending = append(p.pending, name+" does not exist")
		return false
	}
	if source.Rotation.State == sourcerecord.NoSuchKey {
		p.fail(Mismatch, selection.InvalidKeyMessage(source))
	}
	complete = true
	for _, key := range expected.Keys() {
		subject := "the key " + key + " of " + name
		comparison, present := source.Contents.Comparisons[key]
		complete = complete && source.Contents.Has(key)
		switch {
		case !present:
			p.pending = append(p.pending, name+" does not have the key "+key)
		case comparison == credential.Different:
			p.pending = append(p.pending, subject+" does not have the expected value")
		case comparison == credential.FinalNewline:
			p.fail(Mismatch, subject+" differs from the file of --expect only by a final newline: write the one that is wrong "+
				"without it, for example with printf %s")
		case comparison == credential.Encoding:
			p.fail(Mismatch, subject+" differs from the file of --expect only by a byte order mark, UTF-16 or CRLF: save the one that is "+
				"wrong as plain UTF-8")
		}
	}
	return complete
}

// addLostValues fails for each copy that had an expected value in the scan before, which is nil for none.
func (p *sourceProgress) addLostValues(before, now *scan.Report, expected scan.Expected) {
	if before == nil {
		return
	}
	for _, source := range before.Sources {
		var contents *scan.Contents
		if current := now.Find(source.Key()); current != nil {
			contents = current.Contents
		}
		kept := func(key string) bool { return !source.Contents.Has(key) || contents.Has(key) }
		if lost := slices.DeleteFunc(expected.Keys(), kept); len(lost) > 0 {
			p.fail(RolledBack, selection.KeyList(lost)+" of "+source.Entry()+" in namespace "+source.Namespace+
				" had the expected value and has lost it: do not revoke the old value")
		}
	}
}
