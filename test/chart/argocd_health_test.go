package chart

import (
	"os"
	"testing"

	lua "github.com/yuin/gopher-lua"
	"sigs.k8s.io/yaml"
)

// Argo CD runs the checks with this same interpreter, and without its string library.
func TestArgoCDsHealthChecksFollowTheConditions(t *testing.T) {
	text, err := os.ReadFile("../../config/argocd/health.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var patch struct{ Data map[string]string }
	if err := yaml.UnmarshalStrict(text, &patch); err != nil {
		t.Fatal(err)
	}
	const (
		ready   = `{type = "Ready", status = "True", observedGeneration = 2, message = "ready"}`
		unready = `{type = "Ready", status = "False", observedGeneration = 2, message = "unready"}`
		stalled = `{type = "Stalled", status = "True", observedGeneration = 2, message = "stalled"}`
		going   = `{type = "Stalled", status = "False", observedGeneration = 2}`
	)
	for status, want := range map[string]string{
		`nil`: "Progressing: KICK has not seen this version yet",
		`{conditions = {{type = "Ready", status = "True", observedGeneration = 1}}}`: "Progressing: KICK has not seen this version yet",
		`{conditions = {` + ready + `, ` + going + `}}`:                              "Healthy: ready",
		`{conditions = {` + unready + `, ` + going + `}}`:                            "Progressing: unready",
		`{gate = {}, conditions = {` + unready + `, ` + going + `}}`:                 "Suspended: unready",
		`{gate = {}, conditions = {` + unready + `, ` + stalled + `}}`:               "Degraded: stalled",
		`{phase = "Failed", conditions = {` + unready + `}}`:                         "Degraded: unready",
	} {
		for _, kind := range []string{"KickPolicy", "ClusterKickPolicy", "KickRequest"} {
			script := "obj = {metadata = {generation = 2}, status = " + status + "}\n" + patch.Data["resource.customizations.health.kick.dev_"+kind]
			if got := healthBy(t, script); got != want {
				t.Errorf("a %s with the status %s is %q, want %q", kind, status, got, want)
			}
		}
	}
}

func healthBy(t *testing.T, script string) string {
	t.Helper()
	state := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer state.Close()
	state.Pop(lua.OpenBase(state))
	if err := state.DoString(script); err != nil {
		t.Fatal(err)
	}
	health, ok := state.Get(-1).(*lua.LTable)
	if !ok {
		t.Fatal("the check returns no table")
	}
	return health.RawGetString("status").String() + ": " + health.RawGetString("message").String()
}
