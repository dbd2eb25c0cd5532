package kubectl

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/cli-runtime/pkg/printers"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

// format of an output.
type format string

// The formats.
const (
	formatText format = "text"
	formatWide format = "wide"
	formatJSON format = "json"
	formatYAML format = "yaml"
	formatSVG  format = "svg"
	formatHTML format = "html"
)

// formatFlag adds -o with the formats that a command knows; the first is the default.
func formatFlag(cmd *cobra.Command, into *format, known ...format) {
	*into = known[0]
	value := &formatValue{into, known}
	cmd.Flags().VarP(value, "output", "o", "Output format")
	utilruntime.Must(cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(value.names(), cobra.ShellCompDirectiveNoFileComp)))
}

type formatValue struct {
	chosen *format
	known  []format
}

// String implements pflag.Value.
func (v *formatValue) String() string { return string(*v.chosen) }

// Type implements pflag.Value.
func (v *formatValue) Type() string { return strings.Join(v.names(), "|") }

// Set implements pflag.Value.
func (v *formatValue) Set(text string) error {
	if !slices.Contains(v.known, format(text)) {
		return fmt.Errorf("must be one of %s", strings.Join(v.names(), ", "))
	}
	*v.chosen = format(text)
	return nil
}

func (v *formatValue) names() []string {
	names := make([]string, len(v.known))
	for i, known := range v.known {
		names[i] = string(known)
	}
	return names
}

// drawable is the result of a command that offers the formats SVG and HTML.
type drawable interface {
	WriteSVG(io.Writer) error
	WriteHTML(io.Writer) error
}

// write prints an object in the chosen format.
func write(out io.Writer, as format, object any, asText func(io.Writer) error) error {
	switch as {
	case formatSVG:
		return object.(drawable).WriteSVG(out)
	case formatHTML:
		return object.(drawable).WriteHTML(out)
	case formatJSON:
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		encoder.SetEscapeHTML(false)
		return encoder.Encode(object)
	case formatYAML:
		encoded, err := yaml.Marshal(object)
		if err != nil {
			return err
		}
		_, err = out.Write(encoded)
		return err
	default:
		return asText(out)
	}
}

// plain escapes terminal control characters as kubectl does. Other users write much of the output, such as the reason of a restart.
type plain struct{ out io.Writer }

// Write implements io.Writer.
func (p plain) Write(text []byte) (int, error) {
	if err := printers.WriteEscaped(p.out, string(text)); err != nil {
		return 0, err
	}
	return len(text), nil
}

// console is the user's terminal. It ignores write errors, because there is nowhere to complain.
type console struct{ genericiooptions.IOStreams }

// say writes a line to standard output, and remark to standard error.
func (c console) say(format string, args ...any) { text.NewWriter(c.Out).Line(format, args...) }

func (c console) remark(format string, args ...any) { text.NewWriter(c.ErrOut).Line(format, args...) }
