package webhooks

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/request"
)

// manifest is the manifest of a manual restart. It lacks requestedAt, which the shell appends.
type manifest struct {
	APIVersion string       `json:"apiVersion"`
	Kind       string       `json:"kind"`
	Metadata   manifestMeta `json:"metadata"`
	Spec       manifestSpec `json:"spec"`
}

type manifestMeta struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

type manifestSpec struct {
	TargetRef v1alpha1.TargetRef `json:"targetRef"`
	Manual    manifestManual     `json:"manual"`
}

type manifestManual struct {
	RequestedBy string `json:"requestedBy"`
	// Reason and Override are always written, to overwrite the values of an earlier manual restart.
	Reason   string `json:"reason"`
	Override bool   `json:"override"`
}

// askCommand is the shell command by which a user asks KICK to restart a workload now, whether or not the workload has a
// KickRequest already. It fills in the time at which it is run.
func askCommand(namespace string, target v1alpha1.TargetRef, user string) (string, error) {
	encoded, err := json.Marshal(manifest{
		APIVersion: v1alpha1.GroupVersion.String(),
		Kind:       "KickRequest",
		Metadata:   manifestMeta{Namespace: namespace, Name: request.Name(target.Kind, target.Name)},
		Spec:       manifestSpec{TargetRef: target, Manual: manifestManual{RequestedBy: user}},
	})
	if err != nil {
		return "", fmt.Errorf("encode the request for a restart: %w", err)
	}
	const end = "}}}"
	begin := strings.TrimSuffix(string(encoded), end) + `,"requestedAt":"`
	return fmt.Sprintf("printf %%s %s $(date -u +%%FT%%T.000000Z) %s | kubectl apply --server-side --force-conflicts -f -",
		shellQuote(begin), shellQuote(`"`+end)), nil
}

// shellQuote quotes a text as one literal shell word.
func shellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// objection explains why the guard objects to a restart and how to ask KICK for one. The command has its own paragraph.
func objection(of verdict, target v1alpha1.TargetRef, command string) []string {
	paragraphs := []string{
		fmt.Sprintf("%s %s is managed by KickPolicy %s: KICK decides when it restarts. To have KICK restart it now, run",
			target.Kind, target.Name, of.policy),
		command,
		`With "override":true in it the restart does not wait for closed windows and GitOps; ` +
			"that takes the right to override kickrequests.",
	}
	switch {
	case of.suspended:
		paragraphs = append(paragraphs, "The policy is suspended: KICK restarts nothing until spec.suspend is false again.")
	case of.dryRun:
		paragraphs = append(paragraphs, "The policy is a dry run: KICK restarts nothing until spec.dryRun is false.")
	}
	return paragraphs
}
