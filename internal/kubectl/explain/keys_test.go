package explain_test

import (
	"slices"
	"testing"

	"github.com/kick-dev/kick/internal/kubectl/explain"
)

func TestAFollowedKeyIsListedAlthoughItDoesNotExist(t *testing.T) {
	in := situation()
	clear(in.Facts.Keys[db])
	var keys []string
	for _, source := range explain.Of(in).Sources {
		keys = append(keys, source.Keys...)
	}
	if !slices.Equal(keys, []string{"password"}) {
		t.Errorf("the keys are %v, want password", keys)
	}
}
