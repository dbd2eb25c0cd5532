package csi

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestAStatusUsesTheTimestampOfTheManagerOfItsContent(t *testing.T) {
	const managers = `[{time: "2026-08-06T08:01:00Z", fieldsV1: {"f:status": {}}}, {time: "2026-08-06T08:02:00Z", fieldsV1: {"f:metadata": {}}}]`
	now := time.Date(2026, 8, 6, 9, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		managers, objects string
		rotatedAt         time.Time
		unversioned       bool
	}{
		"a later label":      {managers, `[{id: db, version: "1"}]`, now.Add(-59 * time.Minute), false},
		"no managedFields":   {`[]`, `[{id: db, version: "1"}]`, now, false},
		"one version of two": {`[]`, `[{id: db, version: "1"}, {id: api}]`, now, true},
		"no version":         {managers, `[{id: db, version: ""}]`, time.Time{}, true},
		"malformed objects":  {managers, `[text, {version: 1}]`, time.Time{}, true},
		"no list of objects": {managers, `text`, time.Time{}, true},
	} {
		var object unstructured.Unstructured
		text := `{kind: Status, metadata: {generation: 2, managedFields: ` + tc.managers + `}, status: {objects: ` + tc.objects + `}}`
		if err := yaml.Unmarshal([]byte(text), &object); err != nil {
			t.Fatal(err)
		}
		if got := statusOf(nil, &object, now); !got.RotatedAt.Equal(tc.rotatedAt) || got.Unversioned != tc.unversioned {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
