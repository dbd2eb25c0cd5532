package helm

import (
	"strings"
	"testing"
)

func TestUpgradeProgressFromHooks(t *testing.T) {
	hook := func(kind, events, phase string) Hook {
		return Hook{Kind: kind, Events: strings.Split(events, ","), Phase: phase}
	}
	settings := hook("ConfigMap", "pre-upgrade", "Succeeded")
	for name, tc := range map[string]struct {
		hooks []Hook
		want  Progress
	}{
		"no hooks":                     {nil, Applying},
		"hooks of other operations":    {[]Hook{hook("Job", "pre-install,test", "")}, Applying},
		"none has begun, or none will": {[]Hook{hook("Job", "pre-upgrade", "")}, MaybeApplying},
		"another is to come":           {[]Hook{settings, hook("Job", "pre-upgrade", "")}, BeforeManifests},
		"the last is a Job":            {[]Hook{settings, hook("Job", "pre-upgrade", "Running")}, MaybeApplying},
		"the last is a Secret":         {[]Hook{settings, hook("Secret", "pre-upgrade", "Running")}, Applying},
		"the last has failed":          {[]Hook{settings, hook("Job", "pre-upgrade", "Failed")}, BeforeManifests},
		"all have succeeded":           {[]Hook{settings, hook("Job", "post-upgrade", "")}, Applying},
		"a later hook runs":            {[]Hook{settings, hook("Job", "post-upgrade", "Running")}, Applied},
		"a hook runs before and after": {[]Hook{hook("Job", "pre-upgrade,post-upgrade", "Running")}, MaybeApplying},
		"it ran before on an install":  {[]Hook{hook("Job", "pre-install,post-upgrade", "Running")}, Applied},
	} {
		if got := RecordOf(Upgrade, tc.hooks).Progress; got != tc.want {
			t.Errorf("%s: %d, want %d", name, got, tc.want)
		}
	}
}

func TestWhichHooksWaitForARestart(t *testing.T) {
	for _, tc := range []struct {
		phase, command string
		want           bool
	}{
		{"Running", "migrate --wait", false},
		{"Running", "kubectl kick status; sleep 1 & wait", false},
		{"Running", "kubectl kick wait deployment/web", true},
		{"Running", "kubectl-kick -n shop restart deployment/web --wait", true},
		{"Succeeded", "kubectl kick wait deployment/web", false},
	} {
		hook := Hook{Kind: "Job", Events: []string{"pre-upgrade"}, Phase: tc.phase, Commands: []string{tc.command}}
		if got := RecordOf(Upgrade, []Hook{hook}).HookWaitsForRestart; got != tc.want {
			t.Errorf("%s, %s: %v", tc.phase, tc.command, got)
		}
	}
}
