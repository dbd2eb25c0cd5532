// Package intern lets cached objects share one copy of equal values. Callers must not modify the values it returns.
package intern

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

const (
	// maxEntries bounds a pool. A full pool starts over: values in use stay valid, and common values are soon shared again.
	maxEntries = 8192
	// maxLength is the longest text that is remembered.
	maxLength = 256
)

// Pool holds shared values by key. The zero value is ready for use.
type Pool[V any] struct {
	mu     sync.Mutex
	values map[string]V
}

// GetOrAdd returns the value stored under the key. If there is none, it calls value and stores the result. A long key is not stored,
// because a pool outlives the objects: anybody could fill it by updating one large object.
func (p *Pool[V]) GetOrAdd(key string, value func(key string) V) V {
	if len(key) > maxLength {
		return value(key)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if known, ok := p.values[key]; ok {
		return known
	}
	if p.values == nil || len(p.values) >= maxEntries {
		p.values = map[string]V{}
	}
	key = strings.Clone(key) // A substring would keep its whole parent string in memory.
	created := value(key)
	p.values[key] = created
	return created
}

var (
	texts Pool[string]
	sets  Pool[map[string]string]
)

// String returns a shared copy of the text. Use it for common texts such as namespaces, kinds and reasons, not for unique ones.
func String(text string) string {
	if text == "" {
		return text
	}
	return texts.GetOrAdd(text, func(key string) string { return key })
}

// Each replaces each text by its shared copy.
func Each(texts ...*string) {
	for _, text := range texts {
		*text = String(*text)
	}
}

// Map returns a shared copy of a map, such as labels.
func Map(set map[string]string) map[string]string {
	if len(set) == 0 {
		return set
	}
	return sets.GetOrAdd(keyOf(set), func(string) map[string]string { return set })
}

// keyOf encodes a map unambiguously. Labels and annotations never contain NUL.
func keyOf(set map[string]string) string {
	var key strings.Builder
	for _, name := range slices.Sorted(maps.Keys(set)) {
		key.WriteString(name)
		key.WriteByte(0)
		key.WriteString(set[name])
		key.WriteByte(0)
	}
	return key.String()
}
