// Package doctor diagnoses an installation of KICK. It only reads and makes dry runs. Each problem comes with a fix. If
// the user lacks the permission for a check, the doctor says so and does not guess.
package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/discovery"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

// Status of a result.
type Status string

// The statuses.
const (
	OK      Status = "ok"
	Warning Status = "warning"
	Problem Status = "problem"
	Skipped Status = "not seen"
)

// Result is the result of one check.
type Result struct {
	Check  string `json:"check"`
	Status Status `json:"status"`
	Detail string `json:"detail"`
	// Fix is the action to take, if any.
	Fix string `json:"remedy,omitempty"`
	// summary replaces Detail in the text, which shows equal results once. forbidden is true if the check lacks a permission.
	summary   string
	forbidden bool
}

// Input names an installation, and holds the clients to check it.
type Input struct {
	// Client needs the types of Kubernetes, KICK and cert-manager in its scheme.
	Client    client.Client
	Discovery discovery.DiscoveryInterface
	// Impersonate returns a client that acts as another user.
	Impersonate func(user string) (client.Client, error)
	// AskForHealth asks KICK about one namespace of a user who may not read KICK's Leases.
	AskForHealth func() (namespace string, answer connection.Health)
	// Namespace that KICK is installed in.
	Namespace string
	// Scope is the namespace whose policies, workloads, KickRequests and notifications are checked, empty for all.
	Scope string
	// Version of the plugin.
	Version string
	Now     func() time.Time
}

// checker is what the checks share. Each check is a function that adds results to the checker.
type checker struct {
	Input
	// manager is set by checkManager, and stays nil if there is none.
	manager *installation.Manager
	// notInstalled is true if checkManager has seen that there is no manager.
	notInstalled bool
	// hasLeader is set by checkLeader.
	hasLeader bool
	// policiesByNamespace holds the policies of the namespaces that policiesIn has read.
	policiesByNamespace map[string][]policy.Policy
	results             []Result
	check               string
}

// Run runs all checks, in an order in which the cause of a problem comes before its effects.
func Run(ctx context.Context, in Input) []Result {
	c := &checker{Input: in, policiesByNamespace: map[string][]policy.Policy{}}
	for _, check := range []struct {
		name string
		run  func(context.Context, *checker)
	}{
		{"API server", checkServer},
		{"CRDs", checkCRDs},
		{"Manager", checkManager},
		{"Memory", checkMemory},
		{"Leader", checkLeader},
		{"Failures", checkFailures},
		{"Progress", checkProgress},
		{"Rights", checkPermissions},
		{"Account", checkServiceAccount},
		{"Webhooks", checkWebhooks},
		{"Certificate", checkCertificate},
		{"Ledger", checkLedger},
		{"GitOps", checkGitOps},
		{"Integrations", checkIntegrations},
		{"Policies", checkPolicies},
		{"Restarts", checkRestarts},
		{"Manifests", checkManifests},
		{"Other tools", checkOtherTools},
		{"Requests", checkRequests},
		{"Notifications", checkNotifications},
	} {
		c.check = check.name
		if c.manager.SwitchedOff() && slices.Contains(needReplica, check.name) {
			c.report(Skipped, "", "KICK is switched off")
			continue
		}
		if c.notInstalled && !c.hasLeftovers(ctx) {
			c.report(Skipped, "", withoutKICK)
			continue
		}
		check.run(ctx, c)
	}
	return c.results
}

// withoutKICK is the detail of most checks if there is no manager. The text shows it once.
const withoutKICK = "KICK is not installed"

// hasLeftovers reports whether the current check matters without a manager. A webhook that is still registered can refuse writes.
func (c *checker) hasLeftovers(ctx context.Context) bool {
	if c.check != "Webhooks" {
		return false
	}
	registered, _ := registeredWebhooks(ctx, c)
	return len(registered) > 0
}

// needReplica names the checks that can only fail while KICK is switched off.
var needReplica = []string{"Memory", "Leader", "Progress", "Webhooks"}

func (c *checker) report(status Status, fix, format string, args ...any) {
	c.results = append(c.results, Result{Check: c.check, Status: status, Fix: fix, Detail: fmt.Sprintf(format, args...)})
}

func (c *checker) ok(format string, args ...any) { c.report(OK, "", format, args...) }

// okAs reports a result whose text is the same for several objects.
func (c *checker) okAs(summary, detail string) {
	c.results = append(c.results, Result{Check: c.check, Status: OK, Detail: detail, summary: summary})
}

const askAdministrator = "as an administrator, run: kubectl kick doctor"

func (c *checker) skipForbidden(fix, detail string) {
	c.results = append(c.results, Result{Check: c.check, Status: Skipped, Fix: fix, Detail: detail, forbidden: true})
}

// reportError reports whether a read has failed, and records the failure as a result. A missing permission or a missing CRD is recorded as
// Skipped; the CRDs have their own check.
func (c *checker) reportError(err error, what string) bool {
	switch {
	case err == nil:
		return false
	case meta.IsNoMatchError(err):
		c.report(Skipped, crdFix, "cannot check %s: the CRD is not installed", what)
	case apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err):
		c.skipForbidden(askAdministrator, "cannot check "+what+": you do not have the permission")
	default:
		c.report(Problem, "fix the cause of this error, then run kubectl kick doctor again", "cannot check %s: %v", what, err)
	}
	return true
}

// scopeName names the namespaces whose objects are checked.
func (c *checker) scopeName() string {
	if c.Scope == "" {
		return "all namespaces"
	}
	return "namespace " + c.Scope
}

// scopeFlag chooses the same namespaces in an advised command.
func (c *checker) scopeFlag() string {
	if c.Scope == "" {
		return "-A"
	}
	return "-n " + c.Scope
}

// inScope continues a sentence that holds only for one namespace. It is empty if all are checked.
func (c *checker) inScope() string {
	if c.Scope == "" {
		return ""
	}
	return " in " + c.scopeName()
}

// nameLabel holds the chart's name, or nameOverride.
const nameLabel = "app.kubernetes.io/name"

// podSelector selects the Pods of KICK.
func (c *checker) podSelector() string {
	name := "kick"
	if c.manager != nil {
		name = cmp.Or(c.manager.Deployment.Spec.Template.Labels[nameLabel], name)
	}
	return nameLabel + "=" + name
}

// watches reports whether KICK reads the policies of a namespace. It reads its own namespace too, to mark policies there as stalled.
func (c *checker) watches(namespace string) bool {
	return namespace == c.Namespace || c.manager.Watches(namespace)
}

// HasProblem reports whether any result is a problem.
func HasProblem(results []Result) bool {
	return slices.ContainsFunc(results, func(r Result) bool { return r.Status == Problem })
}
