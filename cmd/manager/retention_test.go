package main

import (
	"strings"
	"testing"
	"time"
)

func TestARequestTTLAloneAppliesToAllRequests(t *testing.T) {
	for flags, want := range map[string][2]time.Duration{
		"":                                  {24 * time.Hour, 30 * 24 * time.Hour},
		"--request-ttl=24h":                 {24 * time.Hour, 0},
		"--history-ttl=48h":                 {24 * time.Hour, 48 * time.Hour},
		"--history-ttl=2h --request-ttl=1h": {time.Hour, 2 * time.Hour},
	} {
		o, err := parseOptions(strings.Fields("--namespace=n " + flags))
		if got := [2]time.Duration{o.requestTTL, o.historyTTL}; err != nil || got != want {
			t.Errorf("%q keeps requests and histories for %v, want %v; error %v", flags, got, want, err)
		}
	}
}
