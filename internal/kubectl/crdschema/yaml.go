package crdschema

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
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

// maxDocumentSize is five times what the API server takes. Parsing needs up to twenty times the size in memory.
const maxDocumentSize = 16 << 20

// Decode parses a file of YAML or JSON with the decoder of kubectl, which reads UTF-16 too. It returns the values before an error.
func Decode(file []byte) (values []any, _ error) {
	text := transform.NewReader(bytes.NewReader(file), unicode.BOMOverride(unicode.UTF8.NewDecoder()))
	documents := utilyaml.NewYAMLReader(bufio.NewReader(text))
	for number := 1; ; number++ {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return values, nil
		}
		if err != nil {
			return values, err
		}
		if len(document) > maxDocumentSize {
			return values, fmt.Errorf("document %d is larger than 16 MiB: check that it is the right file, or split it with ---", number)
		}
		more, err := decodeDocument(document)
		if values = append(values, more...); err != nil {
			return values, fmt.Errorf("document %d is not valid YAML: %w", number, withHint(err, document))
		}
	}
}

// decodeDocument returns several values for JSON objects in a row.
func decodeDocument(document []byte) (values []any, _ error) {
	if bytes.Contains(document, []byte("\r---")) {
		return nil, errors.New("the lines end with CR only, which hides the following documents: save the file with LF or CRLF")
	}
	for decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(document), 4096); ; {
		var raw runtime.RawExtension
		var value any
		switch err := decoder.Decode(&raw); {
		case errors.Is(err, io.EOF):
			return values, nil
		case err != nil:
			return values, err
		case json.Unmarshal(raw.Raw, &value) != nil: // The document is empty.
			continue
		}
		written := document
		if utilyaml.IsJSONBuffer(document) && len(values) > 0 {
			written = raw.Raw
		}
		if err := refuseRepeatedKeys(value, written); err != nil {
			return values, err
		}
		values = append(values, value)
	}
}

// refuseRepeatedKeys is only for KICK's own objects. kubectl keeps the last of two equal keys, which can drop a freeze without a word.
func refuseRepeatedKeys(value any, written []byte) error {
	object, _ := value.(map[string]any)
	if version, _ := object["apiVersion"].(string); !strings.HasPrefix(version, v1alpha1.GroupVersion.Group+"/") {
		return nil
	}
	if repeated, is := errors.AsType[*yaml.TypeError](yaml.Unmarshal(written, new(any))); is {
		return fmt.Errorf("%s: remove one, because kubectl would drop the first", strings.Join(repeated.Errors, ", "))
	}
	return nil
}

func withHint(err error, document []byte) error {
	for _, mistake := range commonMistakes {
		if at := mistake.pattern.FindIndex(document); at != nil {
			return fmt.Errorf("%w\n  line %d %s", err, 1+bytes.Count(document[:at[0]], []byte("\n")), mistake.hint)
		}
	}
	return err
}
