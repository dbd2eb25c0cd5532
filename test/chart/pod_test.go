package chart

import (
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
)

func TestThePodsPassPodSecurityRestricted(t *testing.T) {
	pod := deployment(t, "").Spec.Template
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		t.Fatal(err)
	}
	restricted := api.LevelVersion{Level: api.LevelRestricted, Version: api.LatestVersion()}
	result := policy.AggregateCheckResults(evaluator.EvaluatePod(restricted, &pod.ObjectMeta, &pod.Spec))
	if !result.Allowed {
		t.Errorf("refused: %s: %s", result.ForbiddenReason(), result.ForbiddenDetail())
	}
	if root := pod.Spec.Containers[0].SecurityContext.ReadOnlyRootFilesystem; root == nil || !*root {
		t.Error("the root file system is writable")
	}
}

func TestThePodsRunOnLinuxNodes(t *testing.T) {
	const system = corev1.LabelOSStable
	for values, want := range map[string]map[string]string{
		"":                               {system: "linux"},
		`nodeSelector: null`:             {system: "linux"},
		`nodeSelector: {pool: a}`:        {system: "linux", "pool": "a"},
		`nodeSelector: {role/infra: ""}`: {system: "linux", "role/infra": ""},
		`nodeSelector: {kubernetes.io/os: linux}`: {system: "linux"},
	} {
		for action, r := range map[string]release{"an installation": standard(values), "an upgrade": reusing(t, standard(values))} {
			if got := r.deployment(t).Spec.Template.Spec.NodeSelector; !maps.Equal(got, want) {
				t.Errorf("after %s with %q the Pods select %v, want %v", action, values, got, want)
			}
		}
	}
}

func TestEveryFlagFollowsItsValue(t *testing.T) {
	tests := map[string]struct{ values, want string }{
		"--leader-elect":              {`{replicas: 1, leaderElection: {enabled: false}}`, "false"},
		"--watch-namespaces":          {`watchNamespaces: [shop, bank]`, "shop,bank"},
		"--replicas":                  {`replicas: 3`, "3"},
		"--metrics-auth":              {`metrics: {access: Anyone}`, "false"},
		"--webhook":                   {`webhook: {enabled: false}`, "false"},
		"--webhook-configuration":     {`fullnameOverride: restarter`, "restarter"},
		"--history-ttl":               {`historyTTL: 48h`, "48h"},
		"--request-ttl":               {`requestTTL: 90m`, "90m"},
		"--max-concurrent-restarts":   {`maxConcurrentRestarts: 0`, "0"},
		"--workers":                   {`workers: 2000000`, "2000000"},
		"--argocd-namespaces":         {`gitOps: {argoCDNamespaces: [argo-a, argo-b]}`, "argo-a,argo-b"},
		"--argocd-local-destinations": {`gitOps: {argoCDLocalDestinations: [production]}`, "production"},
		"--cluster-name":              {`clusterName: "prod: eu #1"`, "prod: eu #1"},
		"--notification-hosts":        {`notifications: {allowedHosts: [a.test, "http://b.test:*"]}`, "a.test,http://b.test:*"},
		"--notification-secrets":      {`notifications: {allowedSecrets: [shop/hook]}`, "shop/hook"},
		"--otlp-traces-endpoint":      {`tracing: {endpoint: "https://otlp.example.com"}`, "https://otlp.example.com"},
		"--kube-api-qps":              {`kubeAPI: {qps: 12.5}`, "12.5"},
		"--kube-api-burst":            {`kubeAPI: {burst: 3000000}`, "3000000"},
		"--metrics-bind-address":      {`metrics: {port: 1111}`, ":1111"},
		"--health-probe-bind-address": {`health: {port: 2222}`, ":2222"},
		"--guard-exempt-users":        {`webhook: {guard: {exemptUsers: [root, "system:admin"]}}`, "root,system:admin"},
		"--guard-exempt-groups":       {`webhook: {guard: {exemptGroups: [sre]}}`, "sre"},
		"--webhook-port":              {`webhook: {port: 3333}`, "3333"},
		"--zap-log-level":             {`logging: {level: 5}`, "5"},
	}
	for flag, test := range tests {
		t.Run(flag, func(t *testing.T) {
			before := argument(deployment(t, ""), flag)
			after := argument(deployment(t, test.values), flag)
			if after != test.want || before == after {
				t.Errorf("with %s the flag goes from %q to %q, want %q", test.values, before, after, test.want)
			}
		})
	}
	for _, arg := range deployment(t, "").Spec.Template.Spec.Containers[0].Args {
		flag, _, _ := strings.Cut(arg, "=")
		if _, tested := tests[flag]; !tested && flag != "--webhook-cert-dir" {
			t.Errorf("flag %s has no row in this test", flag)
		}
	}
}

// A new Pod beside the old Pod would be a second manager, and without leader election both would restart workloads.
func TestOneManagerAtATimeWithoutElection(t *testing.T) {
	for values, want := range map[string]appsv1.DeploymentStrategyType{
		"": appsv1.RollingUpdateDeploymentStrategyType,
		`{replicas: 1, leaderElection: {enabled: false}}`: appsv1.RecreateDeploymentStrategyType,
	} {
		if got := deployment(t, values).Spec.Strategy.Type; got != want {
			t.Errorf("with %q Pods are replaced by %s, want %s", values, got, want)
		}
	}
}

// A user or group name may hold characters that end a YAML string. A truncated name would exempt another user.
func TestNamesReachTheManagerAsTheyAre(t *testing.T) {
	d := deployment(t, `webhook: {guard: {exemptUsers: ["okta: anna"], exemptGroups: ["admins #2", "it's \"us\""]}}`)
	for flag, want := range map[string]string{"--guard-exempt-users": "okta: anna", "--guard-exempt-groups": `admins #2,it's "us"`} {
		if got := argument(d, flag); got != want {
			t.Errorf("%s is %q, want %q", flag, got, want)
		}
	}
}

func TestEveryFlagOfTheManagerHasAValue(t *testing.T) {
	// These flags need no value. The chart sets them, or they serve debugging and measuring through extraArgs.
	without := []string{"namespace", "pprof-bind-address", "service-account-name", "webhook-cert-dir", "version", "zap-devel",
		"zap-encoder", "zap-stacktrace-level", "zap-time-encoding", "kubeconfig"}
	args := deployment(t, `{watchNamespaces: [shop], gitOps: {argoCDLocalDestinations: [x]},
		notifications: {allowedHosts: [x], allowedSecrets: [x/y]}, tracing: {endpoint: "http://x"}, clusterName: x,
		webhook: {guard: {exemptUsers: [x], exemptGroups: [x]}}}`).Spec.Template.Spec.Containers[0].Args
	args = append(args, deployment(t, `{certManager: {use: Never}, requestTTL: 1h, historyTTL: 2h,
		followSecrets: false}`).Spec.Template.Spec.Containers[0].Args...)
	for _, flag := range managerFlags(t) {
		set := slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--"+flag+"=") })
		if !set && !slices.Contains(without, flag) {
			t.Errorf("the manager has a flag --%s that no value of the chart sets", flag)
		}
	}
}

// managerFlags asks the manager.
func managerFlags(t *testing.T) []string {
	t.Helper()
	manager := exec.Command("go", "run", "./cmd/manager", "-h")
	manager.Dir = "../.."
	usage, err := manager.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, usage)
	}
	var flags []string
	for line := range strings.Lines(string(usage)) {
		if name, found := strings.CutPrefix(line, "  -"); found {
			flags = append(flags, strings.Fields(name)[0])
		}
	}
	if len(flags) == 0 {
		t.Fatalf("no flag in %s", usage)
	}
	return flags
}

func TestExtraValuesComeLastAndKeepTheChartsOwn(t *testing.T) {
	d := deployment(t, `
extraArgs: [--zap-encoder=console]
extraEnv: [{name: GODEBUG, value: x509=1}]
extraVolumes: [{name: ca, configMap: {name: ca}}]
extraVolumeMounts: [{name: ca, mountPath: /ca}]
podLabels: {app.kubernetes.io/name: other, tier: ops}
commonLabels: {tier: common, app.kubernetes.io/instance: other, cost: none}
podAnnotations: {kubectl.kubernetes.io/default-container: other, a: b}
`)
	manager := d.Spec.Template.Spec.Containers[0]
	if last := manager.Args[len(manager.Args)-1]; last != "--zap-encoder=console" {
		t.Errorf("the last argument is %q", last)
	}
	if environment(d, "GODEBUG") != "x509=1" || len(manager.Env) < 2 {
		t.Errorf("the environment is %+v", manager.Env)
	}
	if v := d.Spec.Template.Spec.Volumes; len(v) != 2 || v[0].Secret == nil || v[1].ConfigMap == nil || v[1].ConfigMap.Name != "ca" {
		t.Errorf("the volumes are %+v", v)
	}
	if m := manager.VolumeMounts; len(m) != 2 || m[0].MountPath == m[1].MountPath || m[1].MountPath != "/ca" {
		t.Errorf("the mounts are %+v", m)
	}
	wantLabels := map[string]string{
		"app.kubernetes.io/name": "kick", "app.kubernetes.io/instance": "kick", "tier": "ops", "cost": "none",
	}
	if got := d.Spec.Template.Labels; !maps.Equal(got, wantLabels) {
		t.Errorf("the Pods' labels are %v, want %v", got, wantLabels)
	}
	wantAnnotations := map[string]string{"kubectl.kubernetes.io/default-container": "manager", "a": "b"}
	if got := d.Spec.Template.Annotations; !maps.Equal(got, wantAnnotations) {
		t.Errorf("the Pods' annotations are %v, want %v", got, wantAnnotations)
	}
}

func TestATerminatingPodServesItsWebhooksALittleLonger(t *testing.T) {
	for values, want := range map[string]bool{`{}`: true, `webhook: {enabled: false}`: false, `terminationGracePeriodSeconds: 10`: false} {
		if hooks := deployment(t, values).Spec.Template.Spec.Containers[0].Lifecycle; (hooks != nil && hooks.PreStop.Sleep.Seconds == 5) != want {
			t.Errorf("with %s the hooks are %v, want a pause: %t", values, hooks, want)
		}
	}
}

// A list of variables with a name that comes twice cannot be applied server-side, as Helm and Flux do.
func TestExtraVariablesReplaceTheDefaults(t *testing.T) {
	d := deployment(t, `{tracing: {endpoint: "http://x"}, extraEnv: [{name: GOMEMLIMIT, value: 100MiB}, {name: POD_NAME, value: me}]}`)
	names := map[string]int{}
	for _, e := range d.Spec.Template.Spec.Containers[0].Env {
		names[e.Name]++
	}
	want := map[string]int{"POD_NAMESPACE": 1, "SERVICE_ACCOUNT_NAME": 1, "GOMEMLIMIT": 1, "POD_NAME": 1, "CONTAINER_MEMORY_LIMIT": 1}
	if !maps.Equal(names, want) {
		t.Errorf("the variables are %v, want %v", names, want)
	}
	if got := environment(d, "GOMEMLIMIT"); got != "100MiB" {
		t.Errorf("GOMEMLIMIT is %q", got)
	}
}

func TestADrainIsNeverBlocked(t *testing.T) {
	for _, object := range (release{name: "kick", namespace: "kick-system"}).mustRender(t) {
		if _, is := object.(*policyv1.PodDisruptionBudget); is {
			t.Error("by default, a budget blocks the drain of a cluster's only node")
		}
	}
	for name, values := range map[string]string{"one replica": `replicas: 1`, "two": "", "none": `replicas: 0`} {
		t.Run(name, func(t *testing.T) {
			all := release{name: "kick", namespace: "kick-system", values: values + "\npodDisruptionBudget: {enabled: true}"}.mustRender(t)
			budget := only(t, all, anyOf[*policyv1.PodDisruptionBudget]).Spec
			if budget.MinAvailable != nil || budget.MaxUnavailable.IntValue() < 1 {
				t.Errorf("an eviction is refused by %+v", budget)
			}
			if p := budget.UnhealthyPodEvictionPolicy; p == nil || *p != policyv1.AlwaysAllow {
				t.Error("a Pod that is not ready blocks a drain")
			}
		})
	}
}

func TestThePortsOfThePodFollowTheFlags(t *testing.T) {
	d := deployment(t, `{metrics: {port: 1111}, health: {port: 2222}, webhook: {port: 3333}}`)
	for name, want := range map[string]int32{"metrics": 1111, "health": 2222, "webhook": 3333} {
		if got := containerPort(d.Spec.Template, name); got != want {
			t.Errorf("port %s is %d, want %d", name, got, want)
		}
	}
}

func TestTheManagerLearnsTheMemoryLimitOfItsContainer(t *testing.T) {
	d := deployment(t, "")
	variables := d.Spec.Template.Spec.Containers[0].Env
	if !slices.ContainsFunc(variables, func(e corev1.EnvVar) bool {
		return e.Name == "CONTAINER_MEMORY_LIMIT" && e.ValueFrom.ResourceFieldRef.Resource == "limits.memory"
	}) {
		t.Errorf("the environment is %+v", variables)
	}
	if got := environment(d, "GOMEMLIMIT"); got != "" {
		t.Errorf("GOMEMLIMIT is %q, which overrides the container's limit", got)
	}
}

func TestTheDefaultMemoryRequestDoesNotExceedTheLimit(t *testing.T) {
	for limit, want := range map[string]string{"64Mi": "64Mi", "95Mi": "95Mi", "100M": "100M", "100Mi": "96Mi", "1Gi": "96Mi", "null": "96Mi"} {
		manager := deployment(t, `resources: {limits: {memory: `+limit+`}}`).Spec.Template.Spec.Containers[0]
		if got := manager.Resources.Requests.Memory().String(); got != want {
			t.Errorf("with the limit %s the request is %s, want %s", limit, got, want)
		}
	}
}

func TestTheImageTagDefaultsToTheChartVersion(t *testing.T) {
	chart, err := loaded()
	if err != nil {
		t.Fatal(err)
	}
	version := chart.AppVersion()
	digest := "sha256:" + strings.Repeat("a", 64)
	for values, want := range map[string]string{
		"":                                "ghcr.io/kick-dev/kick:" + version,
		`image: {tag: v9}`:                "ghcr.io/kick-dev/kick:v9",
		`image: {digest: ` + digest + `}`: "ghcr.io/kick-dev/kick@" + digest,
		`image: {repository: local/x}`:    "local/x:" + version,
	} {
		if got := deployment(t, values).Spec.Template.Spec.Containers[0].Image; got != want {
			t.Errorf("with %q the image is %q, want %q", values, got, want)
		}
	}
}

func TestTheCRDsSurviveTheRelease(t *testing.T) {
	crds := 0
	for _, o := range (release{name: "kick", namespace: "kick-system"}).mustRender(t) {
		if crd, ok := o.(*apiextensionsv1.CustomResourceDefinition); ok {
			crds++
			if crd.Annotations["helm.sh/resource-policy"] != "keep" {
				t.Errorf("uninstalling deletes %s", crd.Name)
			}
		}
	}
	if crds == 0 {
		t.Error("the chart has no CRD")
	}
	without := release{name: "kick", namespace: "kick-system", values: `crds: {enabled: false}`}.mustRender(t)
	if slices.ContainsFunc(without, isCRD) {
		t.Error("crds.enabled: false installs CRDs")
	}
}

func deployment(t *testing.T, values string) *appsv1.Deployment {
	t.Helper()
	all := release{name: "kick", namespace: "kick-system", values: values}.mustRender(t)
	return only(t, all, anyOf[*appsv1.Deployment])
}

func argument(d *appsv1.Deployment, flag string) string {
	for _, arg := range d.Spec.Template.Spec.Containers[0].Args {
		if value, found := strings.CutPrefix(arg, flag+"="); found {
			return value
		}
	}
	return ""
}

func environment(d *appsv1.Deployment, name string) string {
	env := d.Spec.Template.Spec.Containers[0].Env
	if i := slices.IndexFunc(env, func(e corev1.EnvVar) bool { return e.Name == name }); i >= 0 {
		return env[i].Value
	}
	return ""
}
