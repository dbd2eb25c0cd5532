package kubectl

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	yamlnodes "go.yaml.in/yaml/v3"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

// The formats of the output.
const (
	formatText = "text"
	formatWide = "wide"
	formatJSON = "json"
	formatYAML = "yaml"
	formatSVG  = "svg"
	formatHTML = "html"
)

func isEncoded(format string) bool { return format == formatJSON || format == formatYAML }

// formatFlag adds -o with the formats that a command supports; the first is the default.
func formatFlag(cmd *cobra.Command, into *string, known ...string) {
	*into = known[0]
	cmd.Flags().VarP(&formatValue{into, known}, "output", "o", "Output format")
	utilruntime.Must(cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(known, cobra.ShellCompDirectiveNoFileComp)))
}

type formatValue struct {
	value   *string
	allowed []string
}

// String implements pflag.Value.
func (v *formatValue) String() string { return *v.value }

// Type implements pflag.Value.
func (v *formatValue) Type() string { return strings.Join(v.allowed, "|") }

// Set implements pflag.Value.
func (v *formatValue) Set(text string) error {
	if !slices.Contains(v.allowed, text) {
		return fmt.Errorf("must be one of %s", strings.Join(v.allowed, ", "))
	}
	*v.value = text
	return nil
}

// imageWriter is the result of a command that offers the formats SVG and HTML.
type imageWriter interface {
	WriteSVG(io.Writer) error
	WriteHTML(io.Writer) error
}

// write prints an object in the chosen format.
func write(out io.Writer, format string, object any, asText func(io.Writer) error) error {
	switch format {
	case formatSVG:
		return object.(imageWriter).WriteSVG(out)
	case formatHTML:
		return object.(imageWriter).WriteHTML(out)
	case formatJSON:
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		encoder.SetEscapeHTML(false)
		return encoder.Encode(object)
	case formatYAML:
		encoded, err := asYAML(object)
		if err != nil {
			return err
		}
		_, err = out.Write(encoded)
		return err
	default:
		return asText(out)
	}
}

// asYAML encodes an object, and puts each string with a control character in double quotes. Inside double quotes, the escapes of
// terminal do not change the value.
func asYAML(object any) ([]byte, error) {
	encoded, err := json.Marshal(object)
	if err != nil {
		return nil, err
	}
	encoded, err = yaml.JSONToYAML([]byte(text.Escape(string(encoded)))) // YAML cannot read all characters that JSON leaves raw.
	if err != nil || !bytes.ContainsFunc(encoded, text.IsControl) {
		return encoded, err
	}
	var document yamlnodes.Node
	if err := yamlnodes.Unmarshal(encoded, &document); err != nil {
		return nil, err
	}
	quoteControlChars(&document)
	var quoted bytes.Buffer
	encoder := yamlnodes.NewEncoder(&quoted)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()
	err = errors.Join(encoder.Encode(&document), encoder.Close())
	return quoted.Bytes(), err
}

func quoteControlChars(node *yamlnodes.Node) {
	if strings.ContainsFunc(node.Value, text.IsControl) {
		node.Style = yamlnodes.DoubleQuotedStyle
	}
	for _, child := range node.Content {
		quoteControlChars(child)
	}
}
