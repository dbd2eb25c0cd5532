package gate_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func allow(cron, zone string) v1alpha1.Window {
	return v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: cron, Duration: "2h", TimeZone: zone}
}

func deny(cron string) v1alpha1.Window {
	return v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: cron, Duration: "2h"}
}

func policyOf(name string, suspend bool, windows ...v1alpha1.Window) policy.Policy {
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{
		Name: name,
		Spec: v1alpha1.KickPolicySpec{Suspend: suspend, Schedule: v1alpha1.Schedule{Windows: windows}},
	})
	return parsed
}

func TestQuietPeriod(t *testing.T) {
	shortQuiet := policyOf("a", false)
	shortQuiet.QuietPeriod = 5 * time.Second
	shortQuiet.MaxQuiet = time.Minute
	longQuiet := policyOf("b", false)
	longQuiet.QuietPeriod = 10 * time.Second
	longQuiet.MaxQuiet = 2 * time.Minute
	pause := policyOf("c", false)
	pause.QuietPeriod = 5 * time.Minute
	pause.MaxQuiet = 5 * time.Minute
	at := func(seconds int) time.Time { return noon.Add(time.Duration(seconds) * time.Second) }
	for name, tc := range map[string]struct {
		policies      []policy.Policy
		latest, since time.Time
		until         time.Time // zero where the restart may run
	}{
		"no quiet period configured":               {[]policy.Policy{policyOf("a", false)}, at(0), at(0), time.Time{}},
		"a change just now":                        {[]policy.Policy{shortQuiet}, at(-1), at(-1), at(4)},
		"quiet since":                              {[]policy.Policy{shortQuiet}, at(-5), at(-5), time.Time{}},
		"a source that keeps changing":             {[]policy.Policy{shortQuiet}, at(0), at(-58), at(2)},
		"a source that has kept changing for long": {[]policy.Policy{shortQuiet}, at(0), at(-60), time.Time{}},
		"the longest of two policies":              {[]policy.Policy{shortQuiet, longQuiet}, at(-1), at(-1), at(9)},
		"as long as changes may come":              {[]policy.Policy{pause}, at(-1), at(-61), at(239)},
		"a restart that is decided":                {[]policy.Policy{shortQuiet}, time.Time{}, at(-1), time.Time{}},
	} {
		t.Run(name, func(t *testing.T) {
			block := gate.Evaluate(gate.Input{
				Policy: policy.Effective{Policies: tc.policies}, Now: noon, LatestChangeAt: tc.latest, RequestedAt: tc.since,
			})
			var until time.Time
			if block != nil {
				until = block.RecheckAt
				if block.Reason != v1alpha1.ReasonQuietPeriod {
					t.Errorf("reason %s", block.Reason)
				}
			}
			if !until.Equal(tc.until) {
				t.Errorf("waits until %s, want %s", until, tc.until)
			}
		})
	}
}

func TestEvaluate(t *testing.T) {
	for name, tc := range map[string]struct {
		policies  []policy.Policy
		reason    string // empty where the restart may run
		opensAt   string
		recheckAt time.Time
	}{
		"no windows":        {policies: []policy.Policy{policyOf("a", false)}},
		"inside its window": {policies: []policy.Policy{policyOf("a", false, allow("0 11 * * *", ""))}},
		"outside its window": {
			policies: []policy.Policy{policyOf("a", false, allow("0 2 * * *", "Europe/Berlin"))},
			reason:   v1alpha1.ReasonOutsideSchedule, opensAt: "2026-08-07T02:00:00+02:00", recheckAt: noon.Add(12 * time.Hour),
		},
		"inside a Deny window": {
			policies: []policy.Policy{policyOf("a", false, deny("0 11 * * *"))},
			reason:   v1alpha1.ReasonOutsideSchedule, opensAt: "2026-08-06T13:00:00Z", recheckAt: noon.Add(time.Hour),
		},
		"two policies have to be open together": {
			policies: []policy.Policy{policyOf("a", false, allow("0 */6 * * *", "")), policyOf("b", false, allow("0 19 * * *", ""))},
			reason:   v1alpha1.ReasonOutsideSchedule, opensAt: "2026-08-06T19:00:00Z", recheckAt: noon.Add(7 * time.Hour),
		},
		"two policies that are never open together": {
			policies: []policy.Policy{policyOf("a", false, allow("0 2 * * *", "")), policyOf("b", false, allow("0 12 * * *", ""))},
			reason:   v1alpha1.ReasonNeverOpens,
		},
		"a schedule that does not parse": {
			policies: []policy.Policy{policyOf("a", false, allow("bad", "")), policyOf("b", false)},
			reason:   v1alpha1.ReasonScheduleInvalid,
		},
		"suspended goes before the schedule": {
			policies: []policy.Policy{policyOf("a", true, allow("0 2 * * *", ""))},
			reason:   v1alpha1.ReasonPolicySuspended,
		},
	} {
		t.Run(name, func(t *testing.T) {
			block := gate.Evaluate(gate.Input{Policy: policy.Effective{Policies: tc.policies}, Now: noon})
			if block == nil {
				block = &gate.Block{}
			} else if block.Message == "" || block.Phase != v1alpha1.PhaseWaitingForGate {
				t.Errorf("phase %s, message %q", block.Phase, block.Message)
			}
			got := []any{block.Reason, block.OpensAt, block.RecheckAt.UTC()}
			if diff := cmp.Diff([]any{tc.reason, tc.opensAt, tc.recheckAt.UTC()}, got); diff != "" {
				t.Errorf("block (-want +got):\n%s\n%s", diff, block.Message)
			}
		})
	}
}

// Two policies may each open every day and still be open together only later, or never.
func TestMessagesForSchedulesThatHaveToBeOpenTogether(t *testing.T) {
	nights := policyOf("nights", false, allow("0 2 * * *", ""))
	for name, tc := range map[string]struct {
		policies []policy.Policy
		says     string
	}{
		"one": {
			[]policy.Policy{nights}, "waiting for the schedule of policy nights, which opens at 2026-08-07T02:00:00Z",
		},
		"two that are open together on Sundays": {
			[]policy.Policy{nights, policyOf("sundays", false, allow("0 3 * * 0", ""))},
			"waiting for the schedule of policy nights, sundays; all schedules that apply to the workload are open at 2026-08-09T03:00:00Z",
		},
		"two that are never open together": {
			[]policy.Policy{policyOf("days", false, allow("0 12 * * *", "")), nights},
			"the schedules of policies days, nights are not open at the same time within the next 366 days",
		},
		"one of two that never opens": {
			[]policy.Policy{nights, policyOf("shut", false, deny("* * * * *"), allow("0 2 30 2 *", ""))},
			"the schedule of policy shut does not open within the next 366 days",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := gate.Evaluate(gate.Input{Policy: policy.Effective{Policies: tc.policies}, Now: noon}).Message; got != tc.says {
				t.Errorf("says %q, want %q", got, tc.says)
			}
		})
	}
}
