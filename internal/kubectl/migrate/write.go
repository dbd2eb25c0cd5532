package migrate

import (
	"fmt"
	"io"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// WriteYAML writes the policies as YAML, ready to be applied, with everything else in comments.
func (m Migration) WriteYAML(out io.Writer) error {
	w := text.NewWriter(out)
	for _, note := range m.Notes {
		comment(w, "", note)
	}
	if m.Everywhere != nil {
		purpose := "Takes the place of Reloader for every workload of the selected namespaces, including future ones"
		if m.honors {
			purpose = "Restarts what the annotations ask for, in future workloads too. Stop the other tool once this is applied."
		}
		if err := writePolicy(w, purpose, m.Everywhere, m.Everywhere.Spec); err != nil {
			return err
		}
		w.Line("")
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
		purpose := "Takes the place of Reloader or Wave for " + strings.Join(made.Covers, ", ")
		if err := writePolicy(w, purpose, made.Object, specOf(made)); err != nil {
			return err
		}
	}
	w.Line("")
	return nil
}

// specOf returns the spec of a policy without its empty fields.
func specOf(made Policy) map[string]any {
	discovery := map[string]any{"workloadSelector": made.Object.Spec.Discovery.WorkloadSelector}
	if sources := made.Object.Spec.Discovery.DependencySelector; sources != nil {
		discovery["dependencySelector"] = sources
	}
	spec := map[string]any{"discovery": discovery}
	if honoring := made.Object.Spec; len(honoring.Discovery.Honor) > 0 {
		spec = map[string]any{"discovery": honoring.Discovery, "adoption": honoring.Adoption, "guard": honoring.Guard}
	}
	if restart := made.Object.Spec.Restart; restart.QuietPeriod != nil {
		spec["restart"] = map[string]any{
			"quietPeriod": text.Duration(restart.QuietPeriod.Duration), "maxQuiet": text.Duration(restart.MaxQuiet.Duration),
		}
	}
	return spec
}

// writePolicy writes a policy as a YAML document, below a comment on its purpose.
func writePolicy(w *text.Writer, purpose string, p v1alpha1.Policy, spec any) error {
	encoded, err := yaml.Marshal(map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": p.PolicyKind(), "spec": spec,
		"metadata": metav1.ObjectMeta{Name: p.GetName(), Namespace: p.GetNamespace()},
	})
	if err != nil {
		return fmt.Errorf("encode the policy %s: %w", p.GetName(), err)
	}
	w.Line("---")
	comment(w, "", purpose)
	w.Lines(strings.TrimSuffix(string(encoded), "\n"))
	return nil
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
