package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kick-dev/kick/hack/internal/markdown"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

const intro = `KICK restarts a workload only when every check on this page allows it. Together, the checks are called the **gate**. The
first check that blocks the restart gives the KickRequest its reason. To see all checks for one workload, run
~kubectl kick explain deployment/NAME~.

Which checks a restart bypasses depends on how it was requested:

- **Change**: a Secret or ConfigMap of the workload has changed.
- **Redirected restart**: you ran ~kubectl rollout restart~ under a policy with ~guard: Redirect~.
- **Manual restart**: you ran [~kubectl kick restart~](manual-restarts.md).
- **~--override~**: you added this flag to a manual restart. You need the RBAC verb ~override~ on ~kickrequests~.
- **~--override-suspend~**: you added this flag to ~--override~. You also need permission to edit each suspended policy.`

const notes = `- After a manual restart has bypassed a release, the Pods run the old code with the current content. A script that runs
  ~kubectl rollout restart~ does not know about the release, which is why a redirected restart waits.
- If a ClusterKickPolicy sets ~overrideRight: Cluster~, an override bypasses its checks only if you also have the RBAC verb
  ~override~ on ~clusterkickpolicies~.
- KICK ignores overrides if it runs without the webhook that checks these permissions.
- With ~schedule.expiry~, any restart can bypass the windows of that policy shortly before the Pods' certificate expires.
- A restart can also wait before it reaches the gate, for example while the workload is paused. The KickRequest is then in the phase
  [~WaitingForRollout~](reasons.md#waitingforrollout).`

func page(rows []row) *markdown.Page {
	titles := []string{"Check", "Blocks while", "Reasons"}
	for _, r := range restarts {
		titles = append(titles, r.title)
	}
	var cells [][]string
	for _, r := range rows {
		cells = append(cells, append([]string{markdown.Capitalize(string(r.name)), r.blocksWhile, r.reasonLinks()}, r.results...))
	}
	text := markdown.NewPage("the checks in internal/core/gate", "The checks before a restart")
	text.Add(markdown.Prose(intro), "## What each restart bypasses")
	text.Table(titles, cells)
	text.Add("## Special cases", markdown.Prose(notes))
	return text
}

// reasonLinks links each reason to the table of its phase.
func (c check) reasonLinks() string {
	var links []string
	for _, e := range c.examples {
		anchor := strings.ToLower(string(requeststatus.WaitFor(e.reason).Phase))
		links = append(links, fmt.Sprintf("[%#q](reasons.md#%s)", e.reason, anchor))
	}
	return strings.Join(slices.Compact(links), ", ")
}
