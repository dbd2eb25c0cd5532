package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kick-dev/kick/hack/internal/markdown"
)

const intro = `A **workload** is a Deployment, StatefulSet, DaemonSet or Argo Rollout.
A **source** is a Secret or ConfigMap that a workload uses.`

const standardKeys = `KICK also reads the standard keys ~pod-template-hash~ and ~controller-revision-hash~ to find the Pods of a revision,
~kubectl.kubernetes.io/last-applied-configuration~ to see whether a manifest sets ~restartedAt~, and the labels ~owner~, ~name~, ~version~
and ~status~ of Helm's release records.`

const eventsIntro = `To see the events of a workload, run ~kubectl events --for deployment/NAME~. For its KickRequest, run
~kubectl events --for kickrequest/deployment-NAME~. An event that can have either type is a Warning if the object is
[stalled](reasons.md).`

func page(entries []entry) *markdown.Page {
	var keys, ownKeys, events [][]string
	for _, e := range slices.SortedFunc(slices.Values(entries), func(a, b entry) int { return cmp.Compare(a.Value, b.Value) }) {
		name := e.Value
		if strings.HasSuffix(name, "/") {
			name += "NAME"
		}
		row := []string{markdown.Code(name), e.kind, strings.TrimSuffix(e.on, ".")}
		meaning := markdown.Capitalize(e.meaning)
		switch setBy := strings.TrimSuffix(e.setBy, "."); {
		case e.isEvent():
			events = append(events, append(row, meaning))
		case strings.HasPrefix(setBy, "You"):
			keys = append(keys, append(row, setBy, meaning))
		default:
			ownKeys = append(ownKeys, []string{row[0], row[2], meaning})
		}
	}
	var foreign [][]string
	for _, f := range foreignKeys {
		foreign = append(foreign, []string{markdown.Code(f.keys...), f.kind, f.on, f.use})
	}
	text := markdown.NewPage("the comments of the constants in the code", "Labels, annotations and events")
	text.Add(markdown.Prose(intro), "## Labels and annotations that you set")
	text.Table([]string{"Key", "Kind", "On", "Set by", "What it does"}, keys)
	text.Add("## Annotations that KICK sets", "Do not edit these annotations, and do not copy them into your manifests.")
	text.Table([]string{"Key", "On", "What it does"}, ownKeys)
	text.Add("## Labels and annotations of other tools")
	text.Table([]string{"Key", "Kind", "On", "What KICK does with it"}, foreign)
	text.Add(markdown.Prose(standardKeys), "## Events", markdown.Prose(eventsIntro))
	text.Table([]string{"Reason", "Type", "On", "When"}, events)
	return text
}
