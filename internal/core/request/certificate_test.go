package request

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

func expiringIn(left time.Duration) func(*decision) {
	return func(d *decision) {
		d.Certificate = &v1alpha1.RunningCertificate{Kind: secretDB.Kind, Name: secretDB.Name, EndsAt: metav1.NewTime(decidedAt.Add(left))}
		d.RenewsCertificate = true
	}
}

func TestWhenAWaitWarnsOfTheRunningCertificate(t *testing.T) {
	const day = 24 * time.Hour
	inTwoDays := decidedAt.Add(2 * day).Format(time.RFC3339)
	for name, tc := range map[string]struct {
		block gate.Block
		left  time.Duration
		warns string
	}{
		"an open end, soon":            {gate.Block{Wait: requeststatus.PolicySuspended}, day, "only with this restart"},
		"an open end, in a month":      {gate.Block{Wait: requeststatus.PolicySuspended}, 30 * day, ""},
		"a window before the expiry":   {gate.Block{Wait: requeststatus.OutsideSchedule, OpensAt: inTwoDays}, 3 * day, ""},
		"a window after the expiry":    {gate.Block{Wait: requeststatus.OutsideSchedule, OpensAt: inTwoDays}, day, "set schedule.expiry"},
		"no window":                    {gate.Block{Wait: requeststatus.NeverOpens}, day, "set schedule.expiry"},
		"a quiet period that began":    {gate.Block{Wait: requeststatus.QuietPeriod}, day, ""},
		"a concurrency limit, at once": {gate.Block{Wait: requeststatus.ConcurrencyLimit}, day, ""},
		"a canary, at once":            {gate.Block{Wait: requeststatus.AwaitingCanary}, day, ""},
		"a rollout, at once":           {gate.Block{Wait: requeststatus.RolloutBlocked}, day, ""},
		"a sync, at once":              {gate.Block{Wait: requeststatus.SyncInProgress}, day, ""},
		"an interval, at once":         {gate.Block{Wait: requeststatus.MinInterval}, day, ""},
	} {
		status := restartOf(decisionWith(expiringIn(tc.left))).waitAtGate(&tc.block, gate.Input{}).Status
		warned := status.Certificate.WarnedAt != nil
		if warned != (tc.warns != "") || !strings.Contains(status.Gate.Message, tc.warns) {
			t.Errorf("%s: warned %t with %q, want %q", name, warned, status.Gate.Message, tc.warns)
		}
	}
}

func TestTheWarningOfACertificateFitsBehindALongMessage(t *testing.T) {
	block := gate.Block{Wait: requeststatus.NeverOpens, Message: strings.Repeat("x", maxMessage)}
	status := restartOf(decisionWith(expiringIn(time.Hour))).waitAtGate(&block, gate.Input{}).Status
	if message := status.Gate.Message; len(message) > maxMessage || !strings.Contains(message, "set schedule.expiry") {
		t.Errorf("%d bytes: %s", len(message), message)
	}
}

func TestOnlyAStaleWorkloadGetsANewRunningCertificate(t *testing.T) {
	d := decisionWith(expiringIn(time.Hour), func(d *decision) { d.Situation = assess.OwnRollout })
	if got := d.status(v1alpha1.PhaseExecuting, "", "").Certificate; got != nil {
		t.Errorf("certificate %+v", got)
	}
}
