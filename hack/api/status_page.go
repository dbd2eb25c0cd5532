package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kick-dev/kick/hack/internal/markdown"
)

const statusIntro = `These fields under ~status~ are meant for you and your scripts, and so are the two fields of ~currentRollout~ that
[~spec.proceed~](api.md#proceed) names. The other fields, and KickLedger objects, are internal.
[Why does it wait?](reasons.md) explains the reasons in the conditions.

Ready, Reconciling and Stalled follow kstatus, so tools such as Flux can wait for KICK's objects.`

// The status fields that are for users, in the order of the page.
var (
	policyStatus       = []string{"conditions", "matchedWorkloads", "observedSources", "nextOpenings"}
	notificationStatus = []string{"conditions", "pause", "lastTest"}
	requestStatus      = []string{
		"phase", "conditions", "latestObservedDependencyChange", "completedAt", "owner", "certificate",
		"causes", "causes[].kind", "causes[].name", "causes[].keys", "causes[].changedAt",
		"gate", "gate.reason", "gate.message", "gate.requeueAt", "gate.endsAt", "gate.overridable", "gate.policies",
		"gate.canary", "gate.trial",
		"history", "history[].startedAt", "history[].endedAt", "history[].result", "history[].failure", "history[].sources",
		"history[].manual", "history[].waited", "history[].expiry", "history[].proceeded",
	}
)

var statusLayout = layout{
	titles: []string{"Field", "Type", "Description"},
	cells:  func(f field) []string { return []string{describeWithChildren(f), f.descriptionCell()} },
}

// describeWithChildren also names the fields of an object, which have no rows of their own.
func describeWithChildren(f field) string {
	var names []string
	for _, child := range f.children() {
		names = append(names, child.name)
	}
	if len(names) == 0 {
		return describeType(f.schema)
	}
	return describeType(f.schema) + " with " + markdown.Code(names...)
}

func statusPage(all kinds) (*markdown.Page, error) {
	page := markdown.NewPage("the CRDs", "Status fields")
	page.Add(markdown.Prose(statusIntro))
	for _, section := range []struct {
		heading string
		kind    kind
		paths   []string
	}{
		{"KickPolicy and ClusterKickPolicy", all.policy, policyStatus},
		{"KickNotification", all.notification, notificationStatus},
		{"KickRequest", all.request, requestStatus},
	} {
		status := section.kind.root.child("status")
		shown, err := pick(status, section.paths)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", section.heading, err)
		}
		page.Add("## " + section.heading)
		statusLayout.addFields(page, status, shown)
	}
	return page, nil
}

// pick returns the descendants with the given relative paths.
func pick(parent field, paths []string) ([]field, error) {
	all := parent.descendants()
	picked := make([]field, len(paths))
	for i, path := range paths {
		at := slices.IndexFunc(all, func(f field) bool { return strings.TrimPrefix(f.path, parent.prefix()) == path })
		if at < 0 {
			return nil, fmt.Errorf("%s%s does not exist: update the list in hack/api/status_page.go", parent.prefix(), path)
		}
		picked[i] = all[at]
	}
	return picked, nil
}
