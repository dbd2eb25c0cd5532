package kubectl

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestValueFilesThatCannotWork(t *testing.T) {
	const value = "correct-horse"
	file := func(content string) string {
		path := filepath.Join(t.TempDir(), "value")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for want, files := range map[string]valueFiles{
		"needs a key and a file": {expect: []string{value}},
		"never the value itself": {expect: []string{"password=" + value}},
		"(1 of 1): cannot read":  {expect: []string{value + "=="}},
		"is a directory":         {oldValue: []string{t.TempDir()}},
		"no such file":           {oldValue: []string{""}},
		"the file is empty":      {expect: []string{"password=" + file("")}},
		"larger than a Secret":   {expect: []string{"password=" + file(strings.Repeat("x", maxValueSize+1))}},
		"twice":                  {expect: []string{"password=" + file(value), "password=-"}},
		"only one value":         {expect: []string{"password=-"}, oldValue: []string{"-"}},
		"too short":              {oldValue: []string{file("correct\n")}},
		"once for each value":    {oldValue: []string{"-", file(value)}},
		"contains the old value": {expect: []string{"password=" + file(value+"2")}, oldValue: []string{"-"}},
	} {
		_, _, err := files.read(strings.NewReader(value))
		if message := fmt.Sprint(err); !strings.Contains(message, want) || strings.Contains(message, "correct") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
