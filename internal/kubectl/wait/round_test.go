package wait

import (
	"reflect"
	"testing"

	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

func TestARoundCountsTheStalePodsOfAWorkloadOnce(t *testing.T) {
	db := revocation.Key{Namespace: "shop", Source: sourceref.Parse("Secret/db")}
	r := round{goal: revocation.Goal{Source: db.Source}, search: &scan.Report{}, copies: &scan.Report{},
		Findings: revocation.Findings{
			{Kind: revocation.StalePods, Source: db, Owner: "deployment/web", InSearch: true},
			{Kind: revocation.StalePods, Source: db, Owner: "deployment/api", InSearch: true},
			{Kind: revocation.StalePods, Source: db, Owner: "deployment/web"},
		}}
	if shown := r.withoutRepeatedReaders(); !reflect.DeepEqual(shown, r.Findings[1:]) {
		t.Errorf("the round shows %+v", shown)
	}
}
