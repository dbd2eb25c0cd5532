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

func TestAComparisonOffersOnlyItsOwnPhases(t *testing.T) {
	if _, err := parseOptions([]string{"-against=other", "-phases=deploys,slow"}); err != nil {
		t.Error(err)
	}
	if _, err := parseOptions([]string{"-against=other", "-phases=idle"}); err == nil {
		t.Error("a phase without a comparison is accepted")
	}
}

func TestInvalidOptionsOfThePhaseWideAreRefused(t *testing.T) {
	for _, argument := range []string{
		"-phases=wide,change", "-wide=", "-wide=12x1000", "-wide=jobs:1x1", "-wide=daemonsets:0x1", "-wide=deployments:1x100000",
	} {
		if _, err := parseOptions([]string{argument}); err == nil {
			t.Errorf("%s is accepted", argument)
		}
	}
}
