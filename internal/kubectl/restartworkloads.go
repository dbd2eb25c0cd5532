package kubectl

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

// restartWorkloads asks for the restart of each chosen workload, and reports how the restarts go. A failure does not stop the others.
func restartWorkloads(ctx context.Context, s *session, options restartOptions, chosen selection) error {
	installed, _ := s.Manager(ctx) // A user who may not read KICK's Deployment may still ask for a restart.
	if namespace := chosen.in.Single(); namespace != "" && !installed.Watches(namespace) {
		return installation.NotWatched(namespace)
	}
	targets, failures := chosen.read(ctx, s.Cluster)
	byNamespace := map[string][]*workload.Workload{}
	for _, target := range targets {
		byNamespace[target.Key.Namespace] = append(byNamespace[target.Key.Namespace], target)
	}
	var restarts []asked
	for _, namespace := range slices.Sorted(maps.Keys(byNamespace)) {
		if !installed.Watches(namespace) {
			failures = errors.Join(failures, installation.NotWatched(namespace))
			continue
		}
		requested, err := askInNamespace(ctx, s.in(namespace), options, chosen, byNamespace[namespace])
		restarts = append(restarts, requested...)
		failures = errors.Join(failures, err)
	}
	if len(restarts) == 0 && failures == nil {
		return errors.New("KICK manages none of these workloads; use `kubectl rollout restart`")
	}
	deadline, hint := s.Now().Add(answerPatience), options.override && apierrors.IsInvalid(failures)
	for _, a := range restarts {
		answer := a.answer(ctx, s, options.dryRun, deadline)
		a.report(s.console, answer)
		hint = hint || answer.overridable
	}
	if hint && !installed.WithoutWebhooks() {
		s.say("%s", overrideHint(installed))
	}
	if options.wait && !options.dryRun {
		return errors.Join(failures, awaitRestarts(ctx, s, restarts, options.timeout))
	}
	return failures
}

func askInNamespace(
	ctx context.Context, s *session, options restartOptions, chosen selection, targets []*workload.Workload,
) (restarts []asked, failures error) {
	policies, unseen, err := s.readablePolicies(ctx)
	if err != nil {
		return nil, err
	}
	r, err := newRequester(ctx, s, options, policies, unseen)
	if err != nil {
		return nil, err
	}
	workloads := s.Workloads()
	workloads.Rollouts = &workload.ListedRollouts{Live: s.Client}
	for _, target := range targets {
		runner, _ := workloads.Runner(ctx, target) // The request tells a user who may not look.
		scope, name := policy.ScopeOf(policies, target.Described()), nameIn(chosen.in, target.Key)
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
			restart, err := r.ask(ctx, target, scope, nil)
			if err != nil {
				failures = errors.Join(failures, fmt.Errorf("request a restart of %s: %w", name, err))
				continue
			}
			restart.name = name
			restarts = append(restarts, restart)
		case len(chosen.named) > 0:
			failures = errors.Join(failures,
				fmt.Errorf("%s, so KICK does not restart it; use `%s`", notManaged(target.Key), workload.RestartCommand(target.Key.Kind)))
		default:
			s.say("%s: skipped, because no policy selects it", name)
		}
	}
	return restarts, failures
}
