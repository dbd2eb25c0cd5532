package chart

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
)

// monitored turns on everything there is for Prometheus and Grafana.
const monitored = `metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}, dashboard: {enabled: true}}`

var promQL = parser.NewParser(parser.Options{})

func TestMonitoringIsOffByDefault(t *testing.T) {
	for _, o := range standard("").mustRender(t) {
		u, ok := o.(*unstructured.Unstructured)
		if ok && strings.HasPrefix(u.GetAPIVersion(), "monitoring.coreos.com/") {
			t.Errorf("%s %s is rendered", u.GetKind(), u.GetName())
		}
		if c, ok := o.(*corev1.ConfigMap); ok {
			t.Errorf("ConfigMap %s is rendered", c.Name)
		}
	}
}

func TestTheServiceMonitorFindsTheMetricsServiceAlone(t *testing.T) {
	for name, r := range releases {
		if len(r.watches(t)) > 0 {
			continue // Without metrics.
		}
		t.Run(name, func(t *testing.T) {
			r.values = overlay(t, r.values, monitored)
			all := r.mustRender(t)
			monitor := only(t, all, func(u *unstructured.Unstructured) bool { return u.GetKind() == "ServiceMonitor" })
			selected, _, err := unstructured.NestedStringMap(monitor.Object, "spec", "selector", "matchLabels")
			if err != nil {
				t.Fatal(err)
			}
			service := only(t, all, func(s *corev1.Service) bool {
				return labels.SelectorFromSet(selected).Matches(labels.Set(s.Labels))
			})
			endpoint := path[[]any](t, monitor, "spec", "endpoints")[0].(map[string]any)
			if got := service.Spec.Ports[0].Name; got != endpoint["port"] {
				t.Errorf("port %s is monitored, the Service has %s", endpoint["port"], got)
			}
			if got := path[[]any](t, monitor, "spec", "namespaceSelector", "matchNames"); len(got) != 1 || got[0] != service.Namespace {
				t.Errorf("namespaces %v are monitored, the Service is in %s", got, service.Namespace)
			}
			if endpoint["scheme"] != "https" || endpoint["bearerTokenFile"] == nil {
				t.Errorf("the endpoint asks for TLS and a token, the monitor has %v", endpoint)
			}
		})
	}
}

func TestAnOpenEndpointIsSentNoToken(t *testing.T) {
	all := standard(overlay(t, monitored, `metrics: {access: Anyone}`)).mustRender(t)
	monitor := only(t, all, func(u *unstructured.Unstructured) bool { return u.GetKind() == "ServiceMonitor" })
	endpoint := path[[]any](t, monitor, "spec", "endpoints")[0].(map[string]any)
	if endpoint["bearerTokenFile"] != nil {
		t.Errorf("%v", endpoint)
	}
}

func TestReadersOfTheMetricsMayReadNothingElse(t *testing.T) {
	all := standard(`metrics: {readers: [{name: prometheus, namespace: monitoring}]}`).mustRender(t)
	binding := only(t, all, func(b *rbacv1.ClusterRoleBinding) bool {
		return slices.ContainsFunc(b.Subjects, func(s rbacv1.Subject) bool { return s.Name == "prometheus" && s.Namespace == "monitoring" })
	})
	role := only(t, all, func(r *rbacv1.ClusterRole) bool { return r.Name == binding.RoleRef.Name })
	if len(role.Rules) != 1 || !slices.Equal(role.Rules[0].NonResourceURLs, []string{"/metrics"}) ||
		!slices.Equal(role.Rules[0].Verbs, []string{"get"}) {
		t.Errorf("%+v", role.Rules)
	}
}

// exported returns the metrics of the generated page, with their labels. An integration spec compares that page with a real manager.
func exported(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile("../../docs/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	row := regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (\\w+) \\| (.*?) \\|")
	for _, m := range row.FindAllStringSubmatch(string(page), -1) {
		var names []string
		for _, label := range regexp.MustCompile("`(\\w+)`").FindAllStringSubmatch(m[3], -1) {
			names = append(names, label[1])
		}
		if m[2] != "histogram" {
			all[m[1]] = names
			continue
		}
		all[m[1]+"_bucket"] = append(names, "le")
		all[m[1]+"_sum"] = names
		all[m[1]+"_count"] = names
	}
	if len(all) < 10 {
		t.Fatalf("docs/metrics.md lists %v", all)
	}
	return all
}

// expectExported checks that a query is about metrics and labels that there are. The label namespace is Prometheus's own.
func expectExported(t *testing.T, query string, metrics map[string][]string) {
	t.Helper()
	parsed, err := promQL.ParseExpr(query)
	if err != nil {
		t.Errorf("%s: %v", query, err)
		return
	}
	known := []string{"namespace"}
	parser.Inspect(parsed, func(node parser.Node, _ []parser.Node) error {
		selector, ok := node.(*parser.VectorSelector)
		if !ok {
			return nil
		}
		names, exists := metrics[selector.Name]
		if !exists {
			t.Errorf("%s: KICK exports no metric %s", query, selector.Name)
		}
		known = append(known, names...)
		for _, matcher := range selector.LabelMatchers {
			if matcher.Name != "__name__" && matcher.Name != "namespace" && !slices.Contains(names, matcher.Name) {
				t.Errorf("%s: metric %s has no label %s", query, selector.Name, matcher.Name)
			}
		}
		return nil
	})
	parser.Inspect(parsed, func(node parser.Node, _ []parser.Node) error {
		if aggregate, ok := node.(*parser.AggregateExpr); ok {
			for _, label := range aggregate.Grouping {
				if !slices.Contains(known, label) {
					t.Errorf("%s: grouped by %s, which none of the metrics has", query, label)
				}
			}
		}
		return nil
	})
}
