package schedule_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/robfig/cron/v3"
)

func TestCronAcceptsCommonSpellings(t *testing.T) {
	for typed, standard := range map[string]string{
		"0 2 * * 7": "0 2 * * 0", "0 2 * * 1-7": "0 2 * * *", "0 2 * * 0-7": "0 2 * * *", "0 2 * * 6,7": "0 2 * * 0,6",
		"0 2 * * 7-2": "0 2 * * 0-2", "0 2 * * 7-7": "0 2 * * 0", "0 2 * * 1-7/2": "0 2 * * 0,1,3,5", "0 2 * * */2": "0 2 * * */2",
		"0 2 * * SAT-SUN": "0 2 * * 0,6", "0 2 * * Friday-Monday": "0 2 * * 0,1,5,6", "0 2 * * Tues, Thurs": "0 2 * * 2,4",
		"0 2 7 July,Sept *": "0 2 7 7,9 *", "0 2 1 * 7": "0 2 1 * 0",
		" @Daily": "@daily", "@hourly": "@hourly", "@weekly": "@weekly", "@monthly": "@monthly", "@yearly": "@yearly",
	} {
		t.Run(typed, func(t *testing.T) {
			reference, err := cron.ParseStandard("TZ=UTC " + standard)
			if err != nil {
				t.Fatal(err)
			}
			at := in(t, "2026-08-06 12:30 +0000")
			spans := parse(t, allow(typed, "1m", "")).Upcoming(at, 10)
			if len(spans) != 10 {
				t.Fatalf("%d openings", len(spans))
			}
			for _, span := range spans {
				at = reference.Next(at)
				if diff := cmp.Diff(at, span.From); diff != "" {
					t.Fatal(diff)
				}
			}
		})
	}
}
