package revocation

import (
	"cmp"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// checkByValue proves a copy that has every expected value, and reports whether it has. No history matters.
func (c *check) checkByValue(source *Source, scan *Scan) bool {
	if source.Missing {
		c.note(Finding{Kind: CopyMissing, Source: source.Key})
		return false
	}
	if source.Rotation.State == sourcerecord.NoSuchKey {
		c.note(Finding{Kind: NoSuchKey, Source: source.Key, Keys: source.Rotation.Keys})
	}
	remembered := c.Memory.copies[source.Key]
	remembered.expected = nil
	for _, key := range c.goal.Expected {
		if source.hasExpected(key) {
			remembered.expected = append(remembered.expected, key)
		} else {
			c.note(Finding{Kind: source.difference(key), Source: source.Key, Keys: []string{key}})
		}
	}
	complete := len(remembered.expected) == len(c.goal.Expected)
	if complete {
		c.proofs++
	} else {
		delete(c.Memory.Versions, source.Key)
		remembered.unexpected = OldVersion{Version: source.Version, LastWrite: source.Timestamps.LastWrite, LastSeen: scan.StartedAt}
	}
	c.Memory.copies[source.Key] = remembered
	return complete
}

func (s *Source) hasExpected(key string) bool {
	comparison, present := s.Values.Comparisons[key]
	return present && comparison == credential.Equal
}

func (s *Source) difference(key string) Kind {
	switch comparison, present := s.Values.Comparisons[key]; {
	case !present:
		return KeyMissing
	case comparison == credential.FinalNewline:
		return FinalNewline
	case comparison == credential.Encoding:
		return OtherEncoding
	default:
		return OtherValue
	}
}

// checkLostValues notes each copy that had an expected value, and has since been changed, or removed for longer than RemovalGrace.
func (c *check) checkLostValues(copies []Source) {
	current := map[Key]Source{}
	for _, source := range copies {
		current[source.Key] = source
	}
	mayReturn := c.Memory.parts.Recent()
	for _, name := range sortedKeys(sets.KeySet(c.Memory.copies)) {
		source := current[name]
		kept := func(key string) bool { return source.hasExpected(key) || mayReturn.Has(part{source: name, key: key}) }
		if lost := slices.DeleteFunc(slices.Clone(c.Memory.copies[name].expected), kept); len(lost) > 0 {
			c.note(Finding{Kind: LostValue, Source: name, Keys: lost})
		}
	}
}

func sortedKeys(keys sets.Set[Key]) []Key {
	return slices.SortedFunc(maps.Keys(keys), func(a, b Key) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), a.Compare(b.Source))
	})
}
