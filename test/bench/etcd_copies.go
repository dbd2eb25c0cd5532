package main

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var uidPattern = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// original holds the stored objects of a namespace or of a workload. Its copies replace texts by others of the same length, which keeps
// both protobuf and JSON valid, and reaches labels, owner references and managed fields alike.
type original struct {
	name    string
	entries []entry
	uids    []string
}

// originalOf picks the objects that have the name in their key. Events are left out, because they expire.
func originalOf(stored []entry, name string) original {
	o := original{name: name}
	o.entries = slices.DeleteFunc(stored, func(e entry) bool {
		return !bytes.Contains(e.Key, []byte("/"+name)) || bytes.HasPrefix(e.Key, []byte("/registry/events/"))
	})
	for _, e := range o.entries {
		o.uids = append(o.uids, uidPattern.FindAllString(string(e.Value), -1)...)
	}
	return o
}

// replace returns a copy in which a text is replaced by another of the same length.
func (e entry) replace(from, to string) entry {
	return entry{Key: bytes.ReplaceAll(e.Key, []byte(from), []byte(to)), Value: bytes.ReplaceAll(e.Value, []byte(from), []byte(to))}
}

// copy returns the objects under another name and with other UIDs. The Pods of successive copies take turns on the nodes.
func (o original) copy(number int, name string) []entry {
	pairs := []string{o.name, name}
	for _, uid := range o.uids {
		pairs = append(pairs, uid, fmt.Sprintf("%s%08x", uid[:len(uid)-8], number))
	}
	for node := range nodes {
		pairs = append(pairs, fmt.Sprintf("node-%d", node), fmt.Sprintf("node-%d", (node+number)%nodes))
	}
	replacer := strings.NewReplacer(pairs...)
	copies := make([]entry, len(o.entries))
	for i, e := range o.entries {
		copies[i] = entry{Key: []byte(replacer.Replace(string(e.Key))), Value: []byte(replacer.Replace(string(e.Value)))}
	}
	return copies
}
