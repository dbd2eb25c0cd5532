package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kick-dev/kick/hack/internal/constants"
	"github.com/kick-dev/kick/hack/internal/markdown"
)

// enumeration is a label of one metric whose values are constants, each with a comment "Name: meaning".
type enumeration struct {
	metric, label string
	// The constants are in this folder. They have this type, or a name with this prefix.
	folder, typeOrPrefix string
}

var enumerations = []enumeration{
	{"kick_admission_total", "verdict", "internal/report", "AdmissionResult"},
	{"kick_notifications_total", "outcome", "internal/report", "Message"},
	{"kick_observations_total", "result", "internal/core/sourcerecord", "Result"},
	{"kick_restarts_total", "outcome", "internal/report", "Outcome"},
}

// otherLabels describes the values of all other labels.
var otherLabels = [][2]string{
	{"format", "`JSON`, `CloudEvents`, `Slack` or `Teams`."},
	{"go_version", "The Go version that KICK was built with."},
	{"kind", "`Deployment`, `StatefulSet`, `DaemonSet` or `Rollout`."},
	{"phase", "The [phase](status.md) of the KickRequest, such as `WaitingForGate`."},
	{"ready", "The status of the Ready condition: `True`, `False` or `Unknown`."},
	{"reason", "The reason of the [check that blocks the restart](gate.md), such as `OutsideSchedule`."},
	{"state", "`done` or `waiting`."},
	{"version", "The version of KICK."},
	{"webhook", "The [webhook](admission.md): `kickpolicy.kick.dev`, `kickrequest.kick.dev`, `guard.kick.dev`, `redirect.kick.dev` or " +
		"`sources.kick.dev`. Calls of `rollback.kick.dev` count as `guard.kick.dev`, and those of `suspend.kick.dev` as " +
		"`kickpolicy.kick.dev`."},
	{"workload_namespace", "The namespace of the workload."},
}

// checkLabels reports a label whose values the page does not describe.
func checkLabels(registered []metric) error {
	for _, m := range registered {
		for _, label := range m.labels {
			enumerated := slices.ContainsFunc(enumerations, func(e enumeration) bool { return e.metric == m.name && e.label == label })
			if !enumerated && !slices.ContainsFunc(otherLabels, func(other [2]string) bool { return other[0] == label }) {
				return fmt.Errorf("the label %s of %s is not described: add it to hack/metrics/labels.go", label, m.name)
			}
		}
	}
	return nil
}

// values returns each value of the label with its meaning.
func (e enumeration) values(root string) ([][]string, error) {
	source, err := constants.Parse(filepath.Join(root, e.folder))
	if err != nil {
		return nil, err
	}
	var rows [][]string
	for _, c := range source.Constants() {
		if c.Type != e.typeOrPrefix && !strings.HasPrefix(c.Name, e.typeOrPrefix) {
			continue
		}
		meaning, found := strings.CutPrefix(c.Comment, c.Name+": ")
		if !found {
			return nil, fmt.Errorf("%s: begin the comment with %q", c.Position, c.Name+": what it means")
		}
		rows = append(rows, []string{markdown.Code(c.Value), markdown.Capitalize(meaning)})
	}
	if len(rows) == 0 {
		return nil, fmt.Errorf("%s has no constants for the label %s of %s", e.folder, e.label, e.metric)
	}
	return rows, nil
}

func addLabelValues(page *markdown.Page, root string) error {
	page.Add("## Label values")
	for _, e := range enumerations {
		rows, err := e.values(root)
		if err != nil {
			return err
		}
		page.Add("### " + e.metric)
		page.Table([]string{"Value of " + markdown.Code(e.label), "Meaning"}, rows)
	}
	var rows [][]string
	for _, other := range otherLabels {
		rows = append(rows, []string{markdown.Code(other[0]), other[1]})
	}
	page.Add("### Other labels")
	page.Table([]string{"Label", "Values"}, rows)
	return nil
}
