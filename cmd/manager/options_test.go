package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestParseOptions(t *testing.T) {
	for name, tc := range map[string]struct {
		arguments []string
		want      string // in the error; empty for none
	}{
		"the defaults":     {[]string{"--namespace=kick-system"}, ""},
		"no namespace":     {nil, "--namespace is empty"},
		"a stray argument": {[]string{"--namespace=n", "leader"}, `unexpected argument "leader"`},
		"no time to live":  {[]string{"--namespace=n", "--request-ttl=0s"}, "--request-ttl=0s must be positive"},
		"a negative time":  {[]string{"--namespace=n", "--history-ttl=-1h"}, "--history-ttl=-1h0m0s must not be negative"},
		"no workers":       {[]string{"--namespace=n", "--workers=0"}, "--workers=0 must be at least 1"},
		"a negative limit": {
			[]string{"--namespace=n", "--max-concurrent-restarts=-1"}, "--max-concurrent-restarts=-1 must not be negative",
		},
		"no requests":          {[]string{"--namespace=n", "--kube-api-qps=0"}, "--kube-api-qps=0"},
		"a port too high":      {[]string{"--namespace=n", "--webhook-port=70000"}, "--webhook-port=70000 is not a port"},
		"two replicas":         {[]string{"--namespace=n", "--replicas=2"}, ""},
		"one without election": {[]string{"--namespace=n", "--leader-elect=false", "--replicas=1"}, ""},
		"two without election": {[]string{"--namespace=n", "--leader-elect=false", "--replicas=2"}, "--replicas=2 needs --leader-elect"},
		"some namespaces":      {[]string{"--namespace=n", "--metrics-bind-address=0", "--watch-namespaces=a, b"}, ""},
		"all namespaces":       {[]string{"--namespace=n", "--watch-namespaces="}, ""},
		"no such name": {
			[]string{"--namespace=n", "--metrics-bind-address=0", "--watch-namespaces=a,Shop"}, `"Shop" is not a valid namespace name`,
		},
		"a name twice": {[]string{"--namespace=n", "--metrics-bind-address=0", "--watch-namespaces=a,b,a"}, `names "a" twice`},
		"its own namespace": {
			[]string{"--namespace=n", "--metrics-bind-address=0", "--watch-namespaces=a,n"}, `"n", KICK's own namespace`,
		},
		"reviews for metrics":   {[]string{"--namespace=n", "--watch-namespaces=a"}, "--metrics-auth needs cluster-wide permissions"},
		"metrics for everybody": {[]string{"--namespace=n", "--watch-namespaces=a", "--metrics-auth=false"}, ""},
		"a webhook configuration": {
			[]string{"--namespace=n", "--metrics-bind-address=0", "--watch-namespaces=a", "--webhook-configuration=kick"},
			"--webhook-configuration needs cluster-wide permissions",
		},
		"a certificate for no Service": {
			[]string{"--namespace=n", "--webhook-cert-secret=tls", "--webhook-configuration=kick"}, "needs --webhook-service",
		},
		"an invalid duration": {[]string{"--namespace=n", "--request-ttl=soon"}, "request-ttl"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("POD_NAMESPACE", "")
			_, err := parseOptions(tc.arguments)
			if tc.want == "" && err != nil {
				t.Errorf("error %v", err)
			}
			matches := err != nil && strings.Contains(err.Error(), tc.want)
			if tc.want != "" && !matches {
				t.Errorf("error %v, want %q", err, tc.want)
			}
		})
	}
}

// Helm cannot read a default from Go, so the chart repeats these values.
func TestTheChartHasTheDefaultsOfTheFlags(t *testing.T) {
	text, err := os.ReadFile("../../charts/kick/values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var chart struct {
		Workers, MaxConcurrentRestarts int
		KubeAPI                        struct{ QPS, Burst float64 }
		Metrics, Health                struct{ Port int }
	}
	if err := yaml.Unmarshal(text, &chart); err != nil {
		t.Fatal(err)
	}
	o, err := parseOptions([]string{"--namespace=kick-system"})
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct{ chart, flag any }{
		"workers":               {chart.Workers, o.workers},
		"maxConcurrentRestarts": {chart.MaxConcurrentRestarts, o.maxConcurrent},
		"kubeAPI.qps":           {chart.KubeAPI.QPS, o.kubeAPIQPS},
		"kubeAPI.burst":         {int(chart.KubeAPI.Burst), o.kubeAPIBurst},
		"metrics.port":          {fmt.Sprint(":", chart.Metrics.Port), o.metricsAddress},
		"health.port":           {fmt.Sprint(":", chart.Health.Port), o.probeAddress},
	} {
		if tc.chart != tc.flag {
			t.Errorf("%s is %v in the chart, and the flag's default is %v", name, tc.chart, tc.flag)
		}
	}
	// The default of webhook.port depends on the platform, so only the rendered chart has a number.
	rendered, err := os.ReadFile("../../config/manager/kick.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if argument := fmt.Sprintf("--webhook-port=%d\n", o.webhookPort); !strings.Contains(string(rendered), argument) {
		t.Errorf("the rendered chart lacks the flag's default, %s", argument)
	}
}

func TestExemptUsersAndGroupsFlags(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "kick-system")
	t.Setenv("SERVICE_ACCOUNT_NAME", "kick")
	o, err := parseOptions([]string{
		"--guard-exempt-users=alice, system:admin,", "--guard-exempt-users=bob", "--guard-exempt-groups=on-call",
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(o.exempt.Users, "|"); got != "alice|system:admin|bob" {
		t.Errorf("users %s", got)
	}
	if got := strings.Join(o.exempt.Groups, "|"); got != "on-call" {
		t.Errorf("groups %s", got)
	}
	if o.serviceAccount != "kick" {
		t.Errorf("service account %q", o.serviceAccount)
	}
}

func TestTheEndpointOfTheCollector(t *testing.T) {
	for text, want := range map[string]string{
		"":                                  "",
		"http://collector.observability":    "http://collector.observability:4317",
		"https://otlp.example.com:443/":     "https://otlp.example.com:443",
		"https://otlp.example.com":          "https://otlp.example.com:443",
		"HTTPS://[::1]/":                    "https://[::1]:443",
		"https://otlp.example.com:4317":     "https://otlp.example.com:4317",
		"HTTP://[::1]:4317":                 "http://[::1]:4317",
		"collector:4317":                    "must start with http://",
		"10.0.0.1:4317":                     "write a URL such as http://",
		"grpc://collector:4317":             "must start with http://",
		"http://":                           "has no host",
		"http://:4317":                      "has no host",
		"http://collector:0":                "0 is not a port",
		"http://collector:70000":            "70000 is not a port",
		"http://collector:4318/v1/traces":   "has a path, query or fragment",
		"http://collector:4317?timeout=10s": "has a path, query or fragment",
		"https://kick:token@collector:4317": "OTEL_EXPORTER_OTLP_HEADERS",
	} {
		o, err := parseOptions([]string{"--namespace=kick-system", "--otlp-traces-endpoint=" + text})
		var got string
		switch {
		case err != nil && !strings.Contains(err.Error(), "-otlp-traces-endpoint"):
			t.Errorf("%q: the error does not name the flag: %v", text, err)
		case err != nil:
			got = err.Error()
		case o.collector != nil:
			got = o.collector.String()
		}
		matches := got == want
		if err != nil {
			matches = want != "" && strings.Contains(got, want)
		}
		if !matches {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}
