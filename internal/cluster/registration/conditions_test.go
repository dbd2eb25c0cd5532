package registration_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types"
	"github.com/google/cel-go/common/types/ref"

	"github.com/kick-dev/kick/internal/cluster/registration"
)

const kick = "system:serviceaccount:kick-system:kick"

// called reports whether the API server would call a webhook: it would if all conditions hold. Objects are JSON, empty for
// none.
func called(t *testing.T, webhook, user, operation, old, updated string) bool {
	t.Helper()
	env, err := cel.NewEnv(append(authorizer(), cel.OptionalTypes(), cel.Variable("object", cel.DynType),
		cel.Variable("oldObject", cel.DynType), cel.Variable("request", cel.DynType))...)
	if err != nil {
		t.Fatal(err)
	}
	conditions := registration.MatchConditions(webhook, kick)
	if len(conditions) == 0 {
		t.Fatalf("%s is always called", webhook)
	}
	for _, condition := range conditions {
		ast, issues := env.Compile(condition.Expression)
		if issues.Err() != nil {
			t.Fatalf("%s: %v", condition.Name, issues.Err())
		}
		program, err := env.Program(ast)
		if err != nil {
			t.Fatal(err)
		}
		holds, _, err := program.Eval(map[string]any{
			"object": object(t, updated), "oldObject": object(t, old),
			"request": map[string]any{
				"operation": operation, "namespace": "shop", "name": "web", "userInfo": map[string]any{"username": user},
			},
			"authorizer": user,
		})
		if err != nil {
			t.Fatalf("%s: %v", condition.Name, err)
		}
		if holds.Value() == false {
			return false
		}
	}
	return true
}

// authorizer stands in for that of the API server. Its value is the name of the user, and alice has every permission.
func authorizer() []cel.EnvOption {
	options := []cel.EnvOption{
		cel.Variable("authorizer", cel.StringType),
		cel.Function("allowed", cel.MemberOverload("allowed", []*cel.Type{cel.StringType}, cel.BoolType,
			cel.UnaryBinding(func(user ref.Val) ref.Val { return user.Equal(types.String("alice")) }))),
	}
	for _, name := range []string{"group", "resource", "namespace", "name", "check"} {
		options = append(options, cel.Function(name, cel.MemberOverload(name, []*cel.Type{cel.StringType, cel.StringType}, cel.StringType,
			cel.BinaryBinding(func(user, _ ref.Val) ref.Val { return user }))))
	}
	return options
}

func object(t *testing.T, text string) any {
	t.Helper()
	if text == "" {
		return nil
	}
	var decoded map[string]any
	if err := json.Unmarshal([]byte(text), &decoded); err != nil {
		t.Fatal(err)
	}
	return decoded
}

// annotated is a workload whose template has the annotations; replicas make it differ.
func annotated(replicas, annotations string) string {
	return `{"spec": {"replicas": ` + replicas + `, "template": {"metadata": {"annotations": ` + annotations + `}}}}`
}

func TestTheGuardIsCalledOnlyWhenARestartIsWritten(t *testing.T) {
	const bare = `{"spec": {"replicas": 1, "template": {}}}`
	var (
		none  = annotated("1", `{}`)
		one   = annotated("1", `{"kubectl.kubernetes.io/restartedAt": "1"}`)
		two   = annotated("1", `{"kubectl.kubernetes.io/restartedAt": "2"}`)
		empty = annotated("1", `{"kubectl.kubernetes.io/restartedAt": ""}`)
	)
	for name, tc := range map[string]struct {
		user, old, updated string
		want               bool
	}{
		"a first value":                          {"alice", none, one, true},
		"another value":                          {"alice", one, two, true},
		"a first value where nothing was":        {"alice", bare, one, true},
		"an empty value":                         {"alice", none, empty, true},
		"a value made empty":                     {"alice", one, empty, true},
		"a value again":                          {"alice", empty, one, true},
		"the same value":                         {"alice", one, one, false},
		"the value removed":                      {"alice", one, none, false},
		"all annotations removed":                {"alice", one, bare, false},
		"another annotation":                     {"alice", none, annotated("1", `{"a": "b"}`), false},
		"another annotation beside a value":      {"alice", one, annotated("1", `{"a": "b", "kubectl.kubernetes.io/restartedAt": "1"}`), false},
		"no template annotation at all":          {"alice", bare, bare, false},
		"replicas":                               {"alice", none, annotated("2", `{}`), false},
		"replicas beside a value":                {"alice", one, annotated("2", `{"kubectl.kubernetes.io/restartedAt": "1"}`), false},
		"no spec":                                {"alice", `{}`, `{}`, false},
		"KICK's stamp":                           {kick, one, two, false},
		"an account named like KICK's elsewhere": {"system:serviceaccount:other:kick", one, two, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := called(t, registration.Guard, tc.user, "UPDATE", tc.old, tc.updated); got != tc.want {
				t.Errorf("called: %v, want %v", got, tc.want)
			}
		})
	}
}

// A rollback during an incident must not depend on KICK, so its registration fails open.
func TestRollbacksAndRestartsMatchDifferentRegistrations(t *testing.T) {
	at := func(value string) string { return annotated("1", `{"kubectl.kubernetes.io/restartedAt": "`+value+`"}`) }
	const former, latter = "2026-12-16T23:30:00.5Z", "2026-12-17T07:00:00Z"
	for name, tc := range map[string]struct {
		user, old, updated string
		guard, rollback    bool
	}{
		"an earlier timestamp":                   {"alice", at(latter), at(former), false, true},
		"a later timestamp":                      {"alice", at(former), at(latter), true, false},
		"a first timestamp":                      {"alice", annotated("1", `{}`), at(former), true, false},
		"the same timestamp":                     {"alice", at(former), at(former), false, false},
		"the timestamp removed":                  {"alice", at(former), annotated("1", `{}`), false, false},
		"a timestamp in another zone":            {"alice", at(latter), at("2026-12-16T23:30:00-08:00"), true, false},
		"no timestamp at all":                    {"alice", at(latter), at("1"), true, false},
		"a timestamp in place of something else": {"alice", at("x"), at(former), true, false},
		"an earlier timestamp written by KICK":   {kick, at(latter), at(former), false, false},
	} {
		t.Run(name, func(t *testing.T) {
			guard := called(t, registration.Guard, tc.user, "UPDATE", tc.old, tc.updated)
			rollback := called(t, registration.Rollback, tc.user, "UPDATE", tc.old, tc.updated)
			if guard != tc.guard || rollback != tc.rollback {
				t.Errorf("called as a restart: %t, as a rollback: %t; want %t, %t", guard, rollback, tc.guard, tc.rollback)
			}
		})
	}
}

// Whatever happens to metadata (labels, finalizers, owners) must not depend on KICK.
func TestTheValidatorsAreCalledOnlyWhenASpecIsWritten(t *testing.T) {
	const (
		first    = `{"metadata": {}, "spec": {"suspend": true}}`
		second   = `{"metadata": {}, "spec": {"suspend": false}}`
		labelled = `{"metadata": {"labels": {"a": "b"}}, "spec": {"suspend": true}}`
	)
	for name, tc := range map[string]struct {
		webhook, user, operation, old, updated string
		want                                   bool
	}{
		"a policy created":          {registration.KickPolicy, "alice", "CREATE", "", first, true},
		"a policy changed":          {registration.KickPolicy, "alice", "UPDATE", first, second, true},
		"a policy labelled":         {registration.KickPolicy, "alice", "UPDATE", first, labelled, false},
		"a request created":         {registration.KickRequest, "alice", "CREATE", "", first, true},
		"a request created by KICK": {registration.KickRequest, kick, "CREATE", "", first, false},
		"a request changed":         {registration.KickRequest, "alice", "UPDATE", first, second, true},
		"a request labelled":        {registration.KickRequest, "alice", "UPDATE", first, labelled, false},
		"a request labelled by ci":  {registration.KickRequest, "ci", "UPDATE", first, labelled, true},
		"a policy created by KICK":  {registration.KickPolicy, kick, "CREATE", "", first, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := called(t, tc.webhook, tc.user, tc.operation, tc.old, tc.updated); got != tc.want {
				t.Errorf("called: %v, want %v", got, tc.want)
			}
		})
	}
}

// Suspending works while KICK is down, and while only its webhook is unreachable.
func TestAPolicyIsSuspendedWithoutKICK(t *testing.T) {
	const acting = `{"spec": {"suspend": false, "restart": {"quietPeriod": "5s"}}}`
	for name, tc := range map[string]struct {
		old, updated string
		called       bool
	}{
		"suspended": {acting, `{"spec": {"suspend": true, "restart": {"quietPeriod": "5s"}}}`, false},
		"suspended, where nothing was said of that": {`{"spec": {"guard": "Warn"}}`, `{"spec": {"guard": "Warn", "suspend": true}}`, false},
		"suspended, and something changed":          {acting, `{"spec": {"suspend": true, "restart": {"quietPeriod": "6s"}}}`, true},
		"suspended, and something added":            {acting, `{"spec": {"suspend": true, "restart": {"quietPeriod": "5s"}, "dryRun": true}}`, true},
		"suspended, and something removed":          {acting, `{"spec": {"suspend": true}}`, true},
		"resumed":                                   {`{"spec": {"suspend": true}}`, `{"spec": {"suspend": false}}`, true},
		"changed while it is suspended":             {`{"spec": {"suspend": true}}`, `{"spec": {"suspend": true, "dryRun": true}}`, true},
		"emptied":                                   {acting, `{}`, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := called(t, registration.KickPolicy, "alice", "UPDATE", tc.old, tc.updated); got != tc.called {
				t.Errorf("called: %t, want %t", got, tc.called)
			}
			if warns := called(t, registration.Suspend, "alice", "UPDATE", tc.old, tc.updated); warns == tc.called {
				t.Errorf("the webhook that fails open is called: %t", warns)
			}
		})
	}
	if !called(t, registration.KickPolicy, "alice", "CREATE", "", `{"spec": {"suspend": true}}`) {
		t.Error("a new policy is not checked if it is suspended")
	}
}

func TestTheGuardSkipsTheNamespacesThatKICKNeedsToRecover(t *testing.T) {
	selector := registration.NamespaceSelector(registration.Guard, "kick-system", "cert-manager")
	if selector == nil || len(selector.MatchExpressions) != 1 {
		t.Fatalf("selector %v", selector)
	}
	for _, namespace := range []string{"kube-system", "kube-node-lease", "kick-system", "cert-manager"} {
		if !slices.Contains(selector.MatchExpressions[0].Values, namespace) {
			t.Errorf("the webhook is called in %s", namespace)
		}
	}
	if selector := registration.NamespaceSelector(registration.KickPolicy, "kick-system"); selector != nil {
		t.Errorf("policies are checked in some namespaces only: %v", selector)
	}
}

// The controller of Argo Rollouts rewrites restartAt in its own updates. They must pass while KICK is down.
func TestAnArgoRolloutIsComparedByTheSecondOfItsRestartAt(t *testing.T) {
	at := func(value string) string { return `{"kind": "Rollout", "spec": {"restartAt": "` + value + `"}}` }
	const (
		none     = `{"kind": "Rollout", "spec": {}}`
		released = `{"kind": "Rollout", "spec": {"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": "1"}}}}}`
		seven    = "2026-12-17T07:00:00Z"
	)
	for name, tc := range map[string]struct {
		old, updated    string
		guard, rollback bool
	}{
		"a first timestamp":                    {none, at(seven), true, false},
		"a later timestamp":                    {at(seven), at("2026-12-17T07:00:01Z"), true, false},
		"a later timestamp that sorts earlier": {at(seven), at("2026-12-17T06:00:00-02:00"), true, false},
		"an earlier timestamp":                 {at(seven), at("2026-12-17T08:00:00+02:00"), false, true},
		"the same second in UTC":               {at("2026-12-17T09:00:00.9+02:00"), at(seven), false, false},
		"an unreadable timestamp that stays":   {at("soon"), at("soon"), false, false},
		"the timestamp removed":                {at(seven), none, false, false},
		"a stamp on the template":              {none, released, false, false},
	} {
		for webhook, want := range map[string]bool{
			registration.Guard: tc.guard, registration.Rollback: tc.rollback, registration.Redirect: tc.guard || tc.rollback,
		} {
			if got := called(t, webhook, "alice", "UPDATE", tc.old, tc.updated); got != want {
				t.Errorf("%s: %s is called: %t", name, webhook, got)
			}
		}
	}
}

func TestTheGuardSeesEveryWriteThatTheRedirectorSees(t *testing.T) {
	for _, button := range registration.RestartButtons {
		at := func(day, image string) string {
			return `{"spec": {"template": {"spec": {"image": "` + image + `"},
				"metadata": {"annotations": {"` + string(button.Annotation) + `": "2026-12-` + day + `T00:00:00Z"}}}}}`
		}
		for updated, want := range map[string][]string{
			at("17", "1"): {registration.Redirect, registration.Guard},
			at("15", "1"): {registration.Redirect, registration.Rollback},
			at("16", "1"): nil,
			at("17", "2"): nil,
		} {
			for _, webhook := range []string{registration.Redirect, registration.Guard, registration.Rollback} {
				if got := called(t, webhook, "alice", "UPDATE", at("16", "1"), updated); got != slices.Contains(want, webhook) {
					t.Errorf("%s is called: %t for %s", webhook, got, updated)
				}
			}
		}
	}
}
