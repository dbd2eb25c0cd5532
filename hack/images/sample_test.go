package main

import (
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/calendar"
)

func TestTheCalendarShowsThePolicyOfTheREADME(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(readme), "```yaml\n")
	block, _, _ = strings.Cut(block, "```")
	var written v1alpha1.KickPolicy
	if err := yaml.UnmarshalStrict([]byte(block), &written); err != nil {
		t.Fatal(err)
	}
	var want, got strings.Builder
	if err := calendar.Of(&written, now, days, nil).WriteText(&want); err != nil {
		t.Fatal(err)
	}
	if err := sampleCalendar().WriteText(&got); err != nil {
		t.Fatal(err)
	}
	if got.String() != want.String() {
		t.Errorf("the picture shows\n%s\nand the policy of the README is\n%s", &got, &want)
	}
}
