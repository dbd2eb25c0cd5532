package migrate

import (
	"fmt"
	"io"
	"slices"
	"strings"

	nodes "go.yaml.in/yaml/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// maxNames is how many objects a comment names before it counts the others. More than maxDocuments policies become a compact List.
const maxNames, maxDocuments = 5, 5

// WriteYAML writes the policies as YAML, ready to be applied. Comments above them have the commands to run first, and the differences.
func (m *Migration) WriteYAML(out io.Writer) error {
	w := text.NewWriter(out)
	if len(m.setupCommands) > 0 {
		w.Line("# Run first:")
	}
	for _, command := range m.setupCommands {
		w.Line("#   %s", command)
	}
	if !m.honors {
		w.Line("# Recommended: kubectl kick migrate --honor. Its policy reads your existing annotations, also on future workloads.")
	}
	if m.OnlyNamespace != "" {
		comment(w, "", "This covers only the namespace "+m.OnlyNamespace+
			". Add -A to check all namespaces before you uninstall Reloader or Wave.")
	}
	if len(m.policies) == 0 {
		w.Line("# No policy to apply: found no workload that KICK can take over from Reloader or Wave.")
	} else {
		w.Line("# Apply this output with kubectl apply -f, uninstall Reloader or Wave, and run kubectl kick doctor.")
		w.Line("#\n# Where KICK behaves differently:")
		for _, difference := range generalDifferences {
			comment(w, "- ", difference)
		}
	}
	if slices.ContainsFunc(m.policies, func(p generatedPolicy) bool { return p.spec.Restart.Downtime == v1alpha1.DowntimeAccept }) {
		comment(w, "- ", acceptedDowntimeMessage)
	}
	listed := len(m.policies) > maxDocuments
	for _, d := range m.differences {
		names := textutil.JoinFirst(maxNames, d.names, 0)
		if d.needsDecision {
			names = strings.Join(d.names, ", ")
		} else if listed {
			names = textutil.JoinFirst(2, d.names, 0)
		}
		comment(w, "- ", names+": "+d.text)
	}
	if others := m.otherPolicies(); len(others) > 0 && len(m.policies) > 0 {
		comment(w, "- ", textutil.JoinFirst(maxNames, others, 0)+": these policies already exist. "+
			"Where they select the same workloads, their "+
			"windows and stricter settings apply too. Delete any that an earlier migration created.")
	}
	if m.alerts {
		w.Lines(notificationExample)
	}
	if listed {
		w.Lines("---\napiVersion: v1\nkind: List\nitems:")
	}
	for _, p := range m.policies {
		if err := p.write(w, listed); err != nil {
			return fmt.Errorf("encode the policy %s: %w", p.name, err)
		}
	}
	return w.Err()
}

func (p generatedPolicy) write(w *text.Writer, listed bool) error {
	kind := "KickPolicy"
	spec := struct {
		v1alpha1.KickPolicySpec
		Namespaces *metav1.LabelSelector `json:"namespaceSelector,omitempty"`
	}{p.spec, p.namespaces}
	if p.namespaces != nil {
		kind = "ClusterKickPolicy"
	}
	encoded, err := yaml.Marshal(map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": kind, "spec": spec,
		"metadata": metav1.ObjectMeta{Name: p.name, Namespace: p.namespace},
	})
	var document nodes.Node
	if err == nil {
		err = nodes.Unmarshal(encoded, &document)
	}
	if err != nil {
		return err
	}
	if listed {
		document.Content[0].Style = nodes.FlowStyle
		line, err := nodes.Marshal(&document)
		wrap(w, "- ", "  ", strings.SplitAfter(strings.TrimSpace(string(line)), ", "))
		return err
	}
	fields := document.Content[0].Content
	compact(fields[len(fields)-1]) // The spec comes last.
	var lines strings.Builder
	encoder := nodes.NewEncoder(&lines)
	encoder.SetIndent(2)
	err = encoder.Encode(&document)
	w.Line("---")
	var covers []string
	for _, covered := range p.workloads {
		if covered.referencedBy == nil {
			covers = append(covers, covered.String())
		}
	}
	if len(covers) > 0 {
		comment(w, "", "For "+textutil.JoinFirst(maxNames, covers, 0))
	}
	w.Lines(strings.TrimSuffix(lines.String(), "\n"))
	return err
}

// compact puts each part of a node on one line if it is short.
func compact(node *nodes.Node) {
	const width = 85
	for _, part := range node.Content {
		part.Style |= nodes.FlowStyle
		if line, _ := nodes.Marshal(part); len(line) > width {
			part.Style &^= nodes.FlowStyle
			compact(part)
		}
	}
}

// comment writes a text in lines of a readable length.
func comment(w *text.Writer, first, content string) {
	wrap(w, "# "+first, "# "+strings.Repeat(" ", len(first)), strings.SplitAfter(strings.Join(strings.Fields(content), " "), " "))
}

// wrap fills lines with parts that end in a blank. The first line begins with line, and the others with indent.
func wrap(w *text.Writer, line, indent string, parts []string) {
	const width = 120
	for _, part := range parts {
		if len(line)+len(strings.TrimSpace(part)) > width {
			w.Line("%s", strings.TrimRight(line, " "))
			line = indent
		}
		line += part
	}
	w.Line("%s", line)
}
