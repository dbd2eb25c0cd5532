package policy

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestThousandsOfErrorsMakeAShortMessage(t *testing.T) {
	_, errs := parseSelector(&metav1.LabelSelector{
		MatchLabels:      map[string]string{strings.Repeat("k", 100000): ""},
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "a", Operator: "In", Values: strings.Split(strings.Repeat("a b,", 5000), ",")}},
	}, nil)
	if message := TruncateErrors(errs).ToAggregate().Error(); len(message) > 20000 || !strings.Contains(message, "has 4961 more errors") {
		t.Errorf("%d bytes, ending in %s", len(message), message[len(message)-100:])
	}
}
