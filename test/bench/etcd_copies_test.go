package main

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestACopyHasItsOwnNameUIDsAndNode(t *testing.T) {
	stored := []entry{
		{[]byte("/registry/deployments/shop/web-00"), []byte("web-00 11111111-1111-4111-8111-111111111111")},
		{[]byte("/registry/pods/shop/web-00-x"), []byte("web-00-x of 11111111-1111-4111-8111-111111111111 on node-2")},
		{[]byte("/registry/events/shop/web-00.1"), []byte("web-00 was scaled")},
		{[]byte("/registry/pods/shop/db"), []byte("db")},
	}
	got := map[string]string{}
	for _, e := range originalOf(stored, "web-00").copy(10, "web-10") {
		got[string(e.Key)] = string(e.Value)
	}
	want := map[string]string{
		"/registry/deployments/shop/web-10": "web-10 11111111-1111-4111-8111-11110000000a",
		"/registry/pods/shop/web-10-x":      "web-10-x of 11111111-1111-4111-8111-11110000000a on node-0",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
