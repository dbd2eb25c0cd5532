package v1alpha1

import (
	"encoding/json"
	"io/fs"
	"regexp"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/config"
)

func TestDurationsAreReadAsPeopleTypeThem(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "1h0m0s": time.Hour, "2h 30m": 150 * time.Minute, "1d": 24 * time.Hour, "1.5D": 36 * time.Hour, "1w 1d": 192 * time.Hour,
		"500ms": time.Second / 2, " 2 Hours 5 mins ": 125 * time.Minute, "90sec": 90 * time.Second, "9999999999h9999999999w": maxDuration,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q is %s, want %s: %v", text, got, want, err)
		}
	}
	for _, invalid := range []string{"", "90", "1h30", "1M", "1 month", "1y", "-1h", "1,5h", "2:30", "1h\n"} {
		if got, err := ParseDuration(invalid); err == nil {
			t.Errorf("%q is read as %s", invalid, got)
		}
	}
}

func TestEveryDurationOfTheSyntaxIsDecodedAndCanBeWrittenBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var read, again Duration
		if err := json.Unmarshal([]byte(strconv.Quote(rapid.StringMatching(durationSyntax.String()).Draw(t, "text"))), &read); err != nil {
			t.Fatal(err)
		}
		written, _ := json.Marshal(read)
		if err := json.Unmarshal(written, &again); err != nil || again != read {
			t.Fatalf("%s comes back as %s: %v", written, again, err)
		}
	})
}

func TestTheCRDsAdmitTheSyntaxOfDurationsAndNoOther(t *testing.T) {
	rule := regexp.MustCompile(`"message":"write numbers with the units[^"]*","rule":"([^"]*)"`)
	files, _ := fs.Glob(config.CRDs, "crd/bases/*.yaml")
	rules := 0
	for _, file := range files {
		text, _ := config.CRDs.ReadFile(file)
		encoded, err := yaml.YAMLToJSON(text)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range rule.FindAllStringSubmatch(string(encoded), -1) {
			rules++
			if found[1] != "self.matches('"+durationSyntax.String()+"')" {
				t.Errorf("%s has the rule %s", file, found[1])
			}
		}
	}
	if rules < 6 {
		t.Errorf("only %d fields have the rule", rules)
	}
}
