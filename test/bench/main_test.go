package main

import (
	"strings"
	"testing"
)

func TestAnUnknownPhaseIsRefused(t *testing.T) {
	if _, err := parseOptions([]string{"-phases=change,brust"}); err == nil || !strings.Contains(err.Error(), `no phase "brust"`) {
		t.Errorf("the error is %v", err)
	}
}
