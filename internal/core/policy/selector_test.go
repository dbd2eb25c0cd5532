package policy

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"pgregory.net/rapid"
)

func TestASelectorMatchesAsKubernetesDoes(t *testing.T) {
	keys := rapid.SampledFrom([]string{"a", "b", "c"})
	values := rapid.SampledFrom([]string{"", "1", "2"})
	term := rapid.Custom(func(t *rapid.T) metav1.LabelSelectorRequirement {
		random := metav1.LabelSelectorRequirement{Key: keys.Draw(t, "key")}
		random.Operator = rapid.SampledFrom([]metav1.LabelSelectorOperator{"In", "NotIn", "Exists", "DoesNotExist"}).Draw(t, "operator")
		if strings.HasSuffix(string(random.Operator), "In") {
			random.Values = rapid.SliceOfN(values, 1, 3).Draw(t, "values")
		}
		return random
	})
	rapid.Check(t, func(t *rapid.T) {
		written := &metav1.LabelSelector{
			MatchLabels: rapid.MapOfN(keys, values, 0, 1).Draw(t, "labels"), MatchExpressions: rapid.SliceOfN(term, 0, 4).Draw(t, "terms"),
		}
		own, errs := parseSelector(written, nil)
		upstream, err := metav1.LabelSelectorAsSelector(written)
		if err != nil || len(errs) > 0 {
			t.Fatal(err, errs)
		}
		for _, set := range rapid.SliceOfN(rapid.MapOf(keys, values), 40, 40).Draw(t, "sets") {
			if got := own.Matches(labels.Set(set)); got != upstream.Matches(labels.Set(set)) {
				t.Fatalf("%s matches %v: %t", upstream, set, got)
			}
		}
	})
}

func TestThousandsOfErrorsMakeAShortMessage(t *testing.T) {
	_, errs := parseSelector(&metav1.LabelSelector{
		MatchLabels:      map[string]string{strings.Repeat("k", 100000): ""},
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "a", Operator: "In", Values: strings.Split(strings.Repeat("a b,", 5000), ",")}},
	}, nil)
	if message := TruncateErrors(errs).ToAggregate().Error(); len(message) > 20000 || !strings.Contains(message, "has 4961 more errors") {
		t.Errorf("%d bytes, ending in %s", len(message), message[len(message)-100:])
	}
}
