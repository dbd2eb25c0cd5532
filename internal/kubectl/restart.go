package kubectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	watchtools "k8s.io/client-go/tools/watch"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/installation"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// restartOptions are the flags of the command restart.
type restartOptions struct {
	reason, selector              string
	all, override, wait, withdraw bool
	timeout                       time.Duration
}

func newRestart(p *plugin) *cobra.Command {
	var options restartOptions
	cmd := &cobra.Command{
		Use:   "restart (KIND/NAME... | KIND[,KIND] [NAME...] | -l SELECTOR | --all)",
		Short: "Ask KICK to restart workloads",
		Long: "Requests manual restarts in your name, and shows when each restart will run. A restart waits for maintenance windows\n" +
			"and GitOps checks unless you set --override, which needs KICK's override role. A suspended policy, a dry run, a missing\n" +
			"Secret or ConfigMap and the concurrency limits block it even then. A kind without names selects all its workloads.",
		Example: "  kubectl kick restart deployment/web --reason \"new licence\" --wait\n" +
			"  kubectl kick restart deploy,sts -l team=shop\n" +
			"  kubectl kick restart --all --withdraw",
		Args: func(_ *cobra.Command, arguments []string) error {
			_, err := parseSelection("", arguments, options.selector, options.all)
			return err
		},
		RunE: p.withSession(func(ctx context.Context, s *session, arguments []string) error {
			switch chosen, err := parseSelection(s.Namespace, arguments, options.selector, options.all); {
			case err != nil:
				return err
			case !options.withdraw:
				return restarter{s, options}.restart(ctx, chosen)
			case options.override || options.wait || options.reason != "":
				return errors.New("--withdraw cannot be combined with --override, --reason or --wait")
			default:
				return withdraw(ctx, s, chosen)
			}
		}),
	}
	flags := cmd.Flags()
	flags.StringVarP(&options.selector, "selector", "l", "", "Select the managed workloads with these labels")
	flags.BoolVar(&options.all, "all", false, "Select all managed workloads in the namespace")
	flags.StringVar(&options.reason, "reason", "", "The reason to record with the restart")
	flags.BoolVar(&options.override, "override", false, "Bypass windows, GitOps, Helm, disruption budgets and canaries")
	flags.BoolVar(&options.withdraw, "withdraw", false, "Cancel manual restarts that have not started")
	flags.BoolVar(&options.wait, "wait", false, "Wait until the restarts are complete, and fail if a restart fails")
	durationFlag(cmd, &options.timeout, "timeout", 0, "With --wait, how long to wait; 0 means no limit")
	return cmd
}

// restarter asks for restarts, and reports how they go.
type restarter struct {
	*session
	options restartOptions
}

func (s restarter) restart(ctx context.Context, chosen selection) error {
	// A user who may not read KICK's Deployment may still ask for a restart.
	installed, err := s.Manager(ctx)
	if err == nil && !installed.Watches(s.Namespace) {
		return installation.NotWatched(s.Namespace)
	}
	restarts, failures := s.askAll(ctx, chosen)
	if s.options.wait {
		var cancel context.CancelFunc
		ctx, cancel = watchtools.ContextWithOptionalTimeout(ctx, max(s.options.timeout, 0))
		defer cancel()
	}
	deadline, hint := s.Now().Add(answerPatience), s.options.override && apierrors.IsInvalid(failures)
	for _, a := range restarts {
		text, overridable := a.whenItRuns(answered(ctx, s.Cluster, a.request, deadline), s.Now())
		s.say("%s: restart requested (kickrequest/%s); %s", targetOf(a.request), a.request.Name, text)
		hint = hint || overridable
	}
	if hint && !installed.WithoutWebhooks() {
		s.say("%s", overrideHint(installed))
	}
	if s.options.wait && len(restarts) > 0 {
		return errors.Join(failures, s.await(ctx, restarts))
	}
	return failures
}

// askAll asks for the restart of each chosen workload. A failure does not stop the others.
func (s restarter) askAll(ctx context.Context, chosen selection) (restarts []asked, failures error) {
	policies, unseen, err := s.readablePolicies(ctx)
	if err != nil {
		return nil, err
	}
	user, err := s.User(ctx)
	if err != nil {
		return nil, err
	}
	clusterOverride, err := s.overridesCluster(ctx, s.options.override, unseen, policies)
	if err != nil {
		return nil, err
	}
	targets, failures := chosen.read(ctx, s.Cluster)
	workloads := s.Workloads()
	workloads.Rollouts = &workload.ListedRollouts{Live: s.Client}
	for _, target := range targets {
		runner, _ := workloads.Runner(ctx, target) // The request tells a user who may not look.
		scope, name := policy.ScopeOf(policies, target.Described()), shown(target.Key)
		unknown := unseen && !scope.Managed()
		switch {
		case runner != nil && len(chosen.named) > 0:
			failures = errors.Join(failures, fmt.Errorf("%s is only the template of %s: restart that instead", name, shown(runner.Key)))
		case runner != nil:
			s.say("%s: skipped, because it is only the template of %s", name, shown(runner.Key))
		case unknown && !inspect.ShownManaged(ctx, s.Cluster, target):
			failures = errors.Join(failures, fmt.Errorf("%s: cannot check whether KICK manages it, because you lack permission to "+
				"read the policies that could select it; no restart is requested", name))
		case unknown, scope.Managed():
			written, err := s.ask(ctx, target, &v1alpha1.ManualRestart{
				RequestedAt: metav1.NewMicroTime(s.Now().UTC().Truncate(time.Microsecond)), RequestedBy: user,
				Reason: s.options.reason, Override: s.options.override, ClusterOverride: clusterOverride,
			})
			if failures = errors.Join(failures, err); err == nil {
				restarts = append(restarts, asked{request: written, scope: scope})
			}
		case len(chosen.named) > 0:
			failures = errors.Join(failures,
				fmt.Errorf("%s, so KICK does not restart it; use `%s`", notManaged(target.Key), workload.RestartCommand(target.Key.Kind)))
		default:
			s.say("%s: skipped, because no policy selects it", name)
		}
	}
	if len(restarts) == 0 && failures == nil {
		return nil, errors.New("KICK manages none of these workloads; use `kubectl rollout restart`")
	}
	return restarts, failures
}

// ask writes the manual restart to the workload's request, and creates the request if there is none.
func (s restarter) ask(ctx context.Context, target *workload.Workload, manual *v1alpha1.ManualRestart) (*v1alpha1.KickRequest, error) {
	var old, written *v1alpha1.KickRequest
	lost := func(err error) bool {
		return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) || apierrors.IsNotFound(err)
	}
	err := retry.OnError(retry.DefaultBackoff, lost, func() error {
		old = connection.NewRequest(target)
		err := s.Client.Get(ctx, client.ObjectKeyFromObject(old), old)
		written = old.DeepCopy()
		written.Spec.Manual = manual
		switch {
		case apierrors.IsNotFound(err):
			return s.Client.Create(ctx, written)
		case err != nil:
			return err
		default:
			return s.Client.Patch(ctx, written, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{}))
		}
	})
	name := shown(target.Key)
	if apierrors.IsInternalError(err) && strings.Contains(err.Error(), "failed calling webhook") {
		err = fmt.Errorf("a webhook does not answer; run `kubectl kick doctor` to check whether KICK is down: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("request a restart of %s: %w", name, err)
	}
	if stored.WishWaits(old) && old.Spec.Manual.Override && !manual.Override {
		s.remark("Warning: %s: this replaces %s's waiting restart, and drops its override", name, old.Spec.Manual.RequestedBy)
	}
	return written, nil
}

// await follows the requests until all restarts have ended.
func (s restarter) await(ctx context.Context, restarts []asked) (failures error) {
	open, last := slices.Clone(restarts), map[string]string{}
	written := &v1alpha1.KickRequestList{ListMeta: metav1.ListMeta{ResourceVersion: restarts[0].request.ResourceVersion}}
	for _, a := range restarts {
		written.Items = append(written.Items, *a.request)
	}
	changes := &follower{session: s.session}
	changes.handle = func(kind watch.EventType, r *v1alpha1.KickRequest) (bool, error) {
		open = slices.DeleteFunc(open, func(a asked) bool {
			if r.Name != a.request.Name || r.CreationTimestamp.Before(&a.request.CreationTimestamp) {
				return false
			}
			if line := progress(r); line != last[r.Name] && concerns(r, a.request.Generation) {
				if last[r.Name] = line; len(restarts) > 1 {
					line = targetOf(a.request) + ": " + line
				}
				s.say("%s", line)
			}
			over, failure := a.ended(kind, r)
			if failure != nil {
				failures = errors.Join(failures, fmt.Errorf("%s: %w", targetOf(a.request), failure))
			}
			return over
		})
		return len(open) == 0, nil
	}
	if err := changes.follow(ctx, written); err != nil {
		return errors.Join(failures, err)
	}
	for _, a := range open {
		failures = errors.Join(failures, fmt.Errorf("%s waiting for %s; the restart is still requested; last state: %s",
			whyStopped(ctx), targetOf(a.request), cmp.Or(last[a.request.Name], "no answer from KICK")))
	}
	return failures
}

// ended reports whether an event of its request ends the restart, and why it failed if it did.
func (a asked) ended(kind watch.EventType, r *v1alpha1.KickRequest) (over bool, failure error) {
	switch {
	case kind == watch.Deleted || r.UID != a.request.UID:
		return true, fmt.Errorf("the KickRequest %s was deleted, so the result is unknown", r.Name)
	case r.Generation > a.request.Generation && r.Spec.Manual == nil:
		return true, errors.New("the restart was withdrawn")
	default:
		return outcome(r, a.request.Generation, a.request.Spec.Manual)
	}
}

// concerns reports whether the status reflects the given generation or a later one.
func concerns(r *v1alpha1.KickRequest, generation int64) bool {
	return r.Status.ObservedGeneration >= generation
}

func progress(r *v1alpha1.KickRequest) string {
	line := string(r.Status.Phase)
	if ready := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady); ready != nil {
		line = strings.Join(slices.Compact([]string{line, ready.Reason}), ", ") + ": " + text.Flat(ready.Message)
	}
	return line
}

// outcome reports whether the manual restart has ended, and why it failed if it did.
func outcome(r *v1alpha1.KickRequest, generation int64, manual *v1alpha1.ManualRestart) (over bool, failure error) {
	settled := r.Status.Phase.Terminal() || unjudged(r)
	if !concerns(r, generation) || !settled || !covered(r, manual) {
		return false, nil
	}
	if r.Status.Phase == v1alpha1.PhaseFailed {
		return true, fmt.Errorf("the restart failed: %s", progress(r))
	}
	if unjudged(r) {
		return true, fmt.Errorf("nothing was restarted: %s", progress(r))
	}
	return true, nil
}

// covered reports whether the last rollout covers this manual restart or a later one. An unmanaged workload gets no rollout to wait for.
func covered(r *v1alpha1.KickRequest, manual *v1alpha1.ManualRestart) bool {
	return unjudged(r) || stored.CoveringWish(&r.Status, manual) != nil
}

// unjudged reports whether a request says that KICK does not restart its workload.
func unjudged(r *v1alpha1.KickRequest) bool {
	return r.Status.Ready().Reason == v1alpha1.ReasonNotManaged || stored.TemplateOnly(&r.Status)
}
