// Package doctor diagnoses an installation of KICK. It only reads and makes dry runs. Each problem comes with a remedy. If
// the user lacks the permission for a check, the doctor says so and does not guess.
package doctor

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/discovery"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/words"
	"github.com/kick-dev/kick/internal/kubectl/installation"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// Status of a finding.
type Status string

// The statuses.
const (
	OK      Status = "ok"
	Warning Status = "warning"
	Problem Status = "problem"
	Unseen  Status = "not seen"
)

// Finding is the result of one check.
type Finding struct {
	Check  string `json:"check"`
	Status Status `json:"status"`
	Detail string `json:"detail"`
	// Remedy is the action to take, if any.
	Remedy string `json:"remedy,omitempty"`
}

// Input names an installation, and holds the means to examine it.
type Input struct {
	// Client needs the types of Kubernetes, KICK and cert-manager in its scheme.
	Client    client.Client
	Discovery discovery.DiscoveryInterface
	// Impersonate returns a client that acts as another user.
	Impersonate func(user string) (client.Client, error)
	// Namespace that KICK is installed in.
	Namespace string
	// Version of the plugin.
	Version string
	Now     func() time.Time
}

// examination is what the checks share. Each check is a function that adds findings to it.
type examination struct {
	Input
	// manager is set by checkManager, and stays nil if there is none.
	manager *installation.Manager
	// parsed holds the policies of the namespaces that policiesIn has read.
	parsed   map[string][]policy.Policy
	findings []Finding
	check    string
}

// Examine makes all checks, in an order in which the cause of a problem comes before its effects.
func Examine(ctx context.Context, in Input) []Finding {
	e := &examination{Input: in, parsed: map[string][]policy.Policy{}}
	for _, check := range []struct {
		name string
		run  func(context.Context, *examination)
	}{
		{"API server", checkServer},
		{"CRDs", checkCRDs},
		{"Manager", checkManager},
		{"Memory", checkMemory},
		{"Leader", checkLeader},
		{"Progress", checkProgress},
		{"Rights", checkRights},
		{"Account", checkAccount},
		{"Webhooks", checkWebhooks},
		{"Certificate", checkCertificate},
		{"Ledger", checkLedger},
		{"GitOps", checkGitOps},
		{"Integrations", checkIntegrations},
		{"Policies", checkPolicies},
		{"Manifests", checkManifests},
		{"Other tools", checkOtherTools},
		{"Requests", checkRequests},
		{"Notifications", checkNotifications},
	} {
		e.check = check.name
		check.run(ctx, e)
	}
	return e.findings
}

func (e *examination) found(status Status, remedy, format string, args ...any) {
	e.findings = append(e.findings, Finding{Check: e.check, Status: status, Remedy: remedy, Detail: fmt.Sprintf(format, args...)})
}

func (e *examination) ok(format string, args ...any) { e.found(OK, "", format, args...) }

// failed reports whether a read has failed, and records that as a finding. A missing permission or a missing CRD counts as not seen;
// the CRDs have their own check.
func (e *examination) failed(err error, what string) bool {
	switch {
	case err == nil:
		return false
	case meta.IsNoMatchError(err):
		e.found(Unseen, crdRemedy, "cannot check %s: the CRD is not installed", what)
	case apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err):
		e.found(Unseen, "run kubectl kick doctor as an administrator", "cannot check %s: you do not have the permission", what)
	default:
		e.found(Problem, "fix the cause of this error, then run kubectl kick doctor again", "cannot check %s: %v", what, err)
	}
	return true
}

// nameLabel holds the chart's name, or nameOverride.
const nameLabel = "app.kubernetes.io/name"

// pods selects the Pods of KICK.
func (e *examination) pods() string {
	name := "kick"
	if e.manager != nil {
		name = cmp.Or(e.manager.Deployment.Spec.Template.Labels[nameLabel], name)
	}
	return nameLabel + "=" + name
}

// watches reports whether KICK reads the policies of a namespace. It reads its own namespace too, to mark policies there as stalled.
func (e *examination) watches(namespace string) bool {
	return namespace == e.Namespace || e.manager.Watches(namespace)
}

// HasProblem reports whether any finding is a problem.
func HasProblem(findings []Finding) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Status == Problem })
}

var marks = map[Status]string{OK: "ok", Warning: "WARNING", Problem: "PROBLEM", Unseen: "skipped"}

// titles replace names of checks in the text. The JSON keeps the names, because programs match them.
var titles = map[string]string{"Rights": "Permissions", "Account": "Service account"}

// WriteText writes findings for people.
func WriteText(out io.Writer, findings []Finding) error {
	w := text.NewWriter(out)
	counts := map[Status]int{}
	w.Table(func(row func(cells ...string)) {
		for _, finding := range findings {
			counts[finding.Status]++
			row(marks[finding.Status], cmp.Or(titles[finding.Check], finding.Check), finding.Detail)
			if finding.Remedy != "" {
				row("", "", "→ "+finding.Remedy)
			}
		}
	})
	w.Line("\n%s ok, %s, %s, %d skipped.", words.Count(counts[OK], "check", "checks"),
		words.Count(counts[Problem], "problem", "problems"), words.Count(counts[Warning], "warning", "warnings"), counts[Unseen])
	return w.Err()
}
