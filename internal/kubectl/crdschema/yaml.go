package crdschema

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"

	"sigs.k8s.io/yaml"
)

// commonMistakes are common causes of invalid YAML, for which the parser names only a symptom.
var commonMistakes = []struct {
	pattern *regexp.Regexp
	hint    string
}{
	{regexp.MustCompile(`cron: +[*@]`), "starts the cron value with * or @: put the value in quotes"},
	{regexp.MustCompile(`(?m)^ *\t`), "is indented with a tab: write spaces"},
	{regexp.MustCompile(`\x{a0}`), "has a non-breaking space: write a plain space"},
	{regexp.MustCompile("(?m)^```"), "is a Markdown fence: remove it"},
	{regexp.MustCompile(`(?m)^ *//`), "is a comment with //: remove it"},
}

// Decode parses one document of YAML or JSON.
func Decode(document []byte) (any, error) {
	if bytes.Contains(document, []byte("\r---")) {
		return nil, errors.New("the lines end with CR only, which hides the following documents: save the file with LF or CRLF")
	}
	var content any
	err := yaml.UnmarshalStrict(document, &content)
	if err == nil {
		return content, nil
	}
	for _, mistake := range commonMistakes {
		if at := mistake.pattern.FindIndex(document); at != nil {
			return nil, fmt.Errorf("%w\n  line %d %s", err, 1+bytes.Count(document[:at[0]], []byte("\n")), mistake.hint)
		}
	}
	return nil, err
}
