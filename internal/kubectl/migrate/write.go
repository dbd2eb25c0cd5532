package migrate

import (
	"fmt"
	"io"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

// WriteYAML writes the policies as YAML, ready to be applied, with everything else in comments.
func (m Migration) WriteYAML(out io.Writer) error {
	w := text.NewWriter(out)
	for _, note := range m.Notes {
		comment(w, "", note)
	}
	if m.Everywhere != nil {
		if err := writeEverywhere(w, m.Everywhere); err != nil {
			return err
		}
	} else if len(m.Plans) == 0 {
		w.Line("# There is no workload that Reloader or Wave restarts.")
	}
	for _, plan := range m.Plans {
		if err := plan.write(w); err != nil {
			return err
		}
	}
	return w.Err()
}

func (p Plan) write(w *text.Writer) error {
	w.Line("# Namespace %s", p.Namespace)
	for _, gap := range p.Gaps {
		comment(w, "- ", gap)
	}
	if len(p.Labels) > 0 {
		w.Line("#")
		w.Line("# To be run before:")
		for _, command := range p.Labels {
			w.Line("#   %s", command)
		}
	}
	for _, made := range p.Policies {
		encoded, err := encode(made)
		if err != nil {
			return err
		}
		w.Line("---")
		comment(w, "", "Takes the place of Reloader or Wave for "+strings.Join(made.Covers, ", "))
		w.Line("%s", strings.TrimSuffix(encoded, "\n"))
	}
	w.Line("")
	return nil
}

// encode writes a policy without the fields that are empty, or KICK's own.
func encode(made Policy) (string, error) {
	discovery := map[string]any{"workloadSelector": made.Object.Spec.Discovery.WorkloadSelector}
	if sources := made.Object.Spec.Discovery.DependencySelector; sources != nil {
		discovery["dependencySelector"] = sources
	}
	spec := map[string]any{"discovery": discovery}
	if restart := made.Object.Spec.Restart; restart.QuietPeriod != nil {
		spec["restart"] = map[string]any{
			"quietPeriod": text.Duration(restart.QuietPeriod.Duration), "maxQuiet": text.Duration(restart.MaxQuiet.Duration),
		}
	}
	encoded, err := yaml.Marshal(map[string]any{
		"apiVersion": made.Object.APIVersion, "kind": made.Object.Kind,
		"metadata": map[string]any{"name": made.Object.Name, "namespace": made.Object.Namespace}, "spec": spec,
	})
	if err != nil {
		return "", fmt.Errorf("encode the policy %s: %w", made.Object.Name, err)
	}
	return string(encoded), nil
}

// comment writes a text in lines of a readable length.
func comment(w *text.Writer, first, content string) {
	const width = 116
	line := first
	for word := range strings.FieldsSeq(content) {
		if len(line)+len(word) > width {
			w.Line("# %s", strings.TrimRight(line, " "))
			line = strings.Repeat(" ", len(first))
		}
		line += word + " "
	}
	w.Line("# %s", strings.TrimRight(line, " "))
}
