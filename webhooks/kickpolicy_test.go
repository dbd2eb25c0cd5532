package webhooks

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

func policyOf(selector metav1.LabelSelector) *v1alpha1.KickPolicy {
	p := &v1alpha1.KickPolicy{Name: "p"}
	p.Spec.Discovery.WorkloadSelector = selector
	return p
}

func matching(key, value string) metav1.LabelSelector {
	return metav1.LabelSelector{MatchLabels: map[string]string{key: value}}
}

func expression(key, operator string, values ...string) metav1.LabelSelector {
	return metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
		{Key: key, Operator: metav1.LabelSelectorOperator(operator), Values: values},
	}}
}

// Malformed selectors, with the field path below the selector and part of the message.
var malformedSelectors = map[string]struct {
	selector   metav1.LabelSelector
	path, text string
}{
	"a value with spaces":             {matching("app", "my web"), ".matchLabels", "alphanumeric characters"},
	"an invalid key":                  {matching("a b", "x"), ".matchLabels", "name part must consist of"},
	"an empty key":                    {matching("", "x"), ".matchLabels", "name part must be non-empty"},
	"a key that is only a prefix":     {matching("kick.dev/", "x"), ".matchLabels", "name part must be non-empty"},
	"a key with two slashes":          {matching("a/b/c", "x"), ".matchLabels", "optional DNS subdomain prefix"},
	"a prefix in capitals":            {matching("Kick.dev/app", "x"), ".matchLabels", "prefix part"},
	"a key that is too long":          {matching(strings.Repeat("a", 64), "x"), ".matchLabels", "63"},
	"a prefix that is too long":       {matching(strings.Repeat("a", 254)+"/b", "x"), ".matchLabels", "253"},
	"a key that begins with a hyphen": {matching("-app", "x"), ".matchLabels", "must start and end with an alphanumeric"},
	"a value that is too long":        {matching("app", strings.Repeat("a", 64)), ".matchLabels", "63"},
	"a value that ends with a hyphen": {matching("app", "web-"), ".matchLabels", "must start and end with an alphanumeric"},
	"a value with a slash":            {matching("app", "a/b"), ".matchLabels", "alphanumeric characters"},
	"a value with an umlaut":          {matching("app", "büro"), ".matchLabels", "alphanumeric characters"},
	"a value with a line break":       {matching("app", "a\nb"), ".matchLabels", "alphanumeric characters"},
	"an unknown operator":             {expression("app", "Foo", "x"), ".matchExpressions[0].operator", "not a valid selector operator"},
	"an operator in small letters":    {expression("app", "in", "x"), ".matchExpressions[0].operator", "not a valid selector operator"},
	"an operator of node selectors":   {expression("app", "Gt", "1"), ".matchExpressions[0].operator", "not a valid selector operator"},
	"no operator":                     {expression("app", ""), ".matchExpressions[0].operator", "not a valid selector operator"},
	"In without values":               {expression("app", "In"), ".matchExpressions[0].values", "must be specified when `operator` is 'In' or 'NotIn'"},
	"NotIn without values":            {expression("app", "NotIn"), ".matchExpressions[0].values", "must be specified when `operator` is 'In' or 'NotIn'"},
	"Exists with values":              {expression("app", "Exists", "x"), ".matchExpressions[0].values", "may not be specified when `operator` is 'Exists'"},
	"DoesNotExist with values":        {expression("app", "DoesNotExist", "x"), ".matchExpressions[0].values", "may not be specified when `operator` is 'Exists'"},
	"an invalid key in an expression": {expression("a b", "Exists"), ".matchExpressions[0].key", "name part must consist of"},
	"no key in an expression":         {expression("", "Exists"), ".matchExpressions[0].key", "name part must be non-empty"},
	"a listed value with spaces":      {expression("app", "In", "a", "b c"), ".matchExpressions[0].values[1]", "alphanumeric characters"},
	"a listed value that is too long": {expression("app", "NotIn", strings.Repeat("a", 64)), ".matchExpressions[0].values[0]", "63"},
}

// expectErrorsAt checks that all errors have the same field path, and that the first error has the wanted message.
func expectErrorsAt(t *testing.T, errs field.ErrorList, want wantedError) {
	t.Helper()
	if len(errs) == 0 {
		t.Fatal("no error is found")
	}
	expectErrors(t, errs[:1], []wantedError{want})
	for _, fieldErr := range errs {
		if fieldErr.Field != want.path {
			t.Errorf("another error: %v", fieldErr)
		}
	}
}

func TestMalformedSelectorsAreDeniedWithTheirFieldPath(t *testing.T) {
	for name, tc := range malformedSelectors {
		t.Run(name+", of workloads", func(t *testing.T) {
			expectErrorsAt(t, policy.Refusals(policyOf(tc.selector)), wantedError{"spec.discovery.workloadSelector" + tc.path, tc.text})
		})
		t.Run(name+", of dependencies", func(t *testing.T) {
			created := policyOf(matching("app", "web"))
			created.Spec.Discovery.DependencySelector = &tc.selector
			expectErrorsAt(t, policy.Refusals(created), wantedError{"spec.discovery.dependencySelector" + tc.path, tc.text})
		})
	}
}

func window(kind v1alpha1.WindowKind, cron, duration, zone string) v1alpha1.Window {
	return v1alpha1.Window{Kind: kind, Cron: cron, Duration: duration, TimeZone: zone}
}

func open(cron, duration, zone string) v1alpha1.Window {
	return window(v1alpha1.WindowAllow, cron, duration, zone)
}

func policyWithWindows(windows ...v1alpha1.Window) *v1alpha1.KickPolicy {
	policy := policyOf(matching("app", "web"))
	policy.Spec.Schedule.Windows = windows
	return policy
}

// Malformed windows, with their field and part of the message.
var malformedWindows = map[string]struct {
	window      v1alpha1.Window
	field, text string
}{
	"a zone before the fields":            {open("TZ=Europe/Paris 0 2 * * *", "1h", ""), "cron", "in the field timeZone"},
	"a zone in both places":               {open("TZ=Europe/Paris 0 2 * * *", "1h", "Europe/Paris"), "cron", "in the field timeZone"},
	"a cron zone before the fields":       {open("CRON_TZ=UTC 0 2 * * *", "1h", ""), "cron", "in the field timeZone"},
	"nothing but a zone":                  {open("TZ=UTC", "1h", ""), "cron", "in the field timeZone"},
	"nothing but the beginning of a zone": {open("TZ=", "1h", ""), "cron", "in the field timeZone"},
	"a descriptor with an interval":       {open("@every 1h", "1h", ""), "cron", `write @hourly`},
	"no expression":                       {open("", "1h", ""), "cron", "has 0 fields; write five"},
	"four fields":                         {open("0 2 * *", "1h", ""), "cron", "has 4 fields"},
	"six fields, with seconds":            {open("0 0 2 * * *", "1h", ""), "cron", "has 6 fields"},
	"minute 60":                           {open("60 2 * * *", "1h", ""), "cron", `write 0 to 59`},
	"hour 24":                             {open("0 24 * * *", "1h", ""), "cron", `write 0 to 23`},
	"day 0":                               {open("0 2 0 * *", "1h", ""), "cron", `write 1 to 31`},
	"day 32":                              {open("0 2 32 * *", "1h", ""), "cron", `write 1 to 31`},
	"month 13":                            {open("0 2 * 13 *", "1h", ""), "cron", `write 1 to 12`},
	"a negative minute":                   {open("-5 2 * * *", "1h", ""), "cron", `the minute cannot be "-5"`},
	"a step of 0":                         {open("*/0 2 * * *", "1h", ""), "cron", `a step such as */15`},
	"a name of no day":                    {open("0 2 * * funday", "1h", ""), "cron", `the day of the week cannot be "funday"`},
	"words":                               {open("every night at two o'clock", "1h", ""), "cron", `the minute cannot be "every"`},
	"the 30th of February":                {open("0 0 30 2 *", "1h", ""), "cron", "no date ever matches"},
	"the 31st of short months":            {open("0 0 31 4,6,9,11 *", "1h", ""), "cron", "no date ever matches"},
	"no duration":                         {open("0 2 * * *", "", ""), "duration", `such as 90s`},
	"a duration without a unit":           {open("0 2 * * *", "90", ""), "duration", `such as 90s`},
	"a duration in words":                 {open("0 2 * * *", "two hours", ""), "duration", `such as 90s`},
	"no time at all":                      {open("0 2 * * *", "0s", ""), "duration", "must be positive"},
	"less than no time":                   {open("0 2 * * *", "-1h", ""), "duration", `such as 90s`},
	"an unknown zone":                     {open("0 2 * * *", "1h", "Europe/Atlantis"), "timeZone", "IANA"},
	"the zone of the process":             {open("0 2 * * *", "1h", "Local"), "timeZone", "depends on where KICK runs"},
	"the zone of the process in small":    {open("0 2 * * *", "1h", "local"), "timeZone", "depends on where KICK runs"},
	"an offset for a zone":                {open("0 2 * * *", "1h", "+02:00"), "timeZone", "IANA"},
	"a path for a zone":                   {open("0 2 * * *", "1h", "../../etc/passwd"), "timeZone", "IANA"},
	"an unknown kind":                     {window("Maybe", "0 2 * * *", "1h", ""), "kind", `"Allow", "Deny"`},
	"a kind in small letters":             {window("allow", "0 2 * * *", "1h", ""), "kind", `"Allow", "Deny"`},
	"no kind":                             {window("", "0 2 * * *", "1h", ""), "kind", `"Allow", "Deny"`},
}

func TestMalformedWindowsAreDeniedWithTheirFieldPath(t *testing.T) {
	good := open("0 2 * * *", "1h", "")
	for name, tc := range malformedWindows {
		t.Run(name, func(t *testing.T) {
			expectErrors(t, policy.Refusals(policyWithWindows(good, tc.window, good)), []wantedError{{"spec.schedule.windows[1]." + tc.field, tc.text}})
		})
	}
}

func TestAllErrorsAreReportedAtOnce(t *testing.T) {
	created := policyWithWindows(window("Maybe", "TZ=UTC", "3", "Local"), open("0 2 * * *", "1h", ""), open("0 0 30 2 *", "1h", ""))
	created.Spec.Discovery.WorkloadSelector = matching("a b", "c d")
	dependencies := expression("app", "In")
	created.Spec.Discovery.DependencySelector = &dependencies
	expectErrors(t, policy.Refusals(created), []wantedError{
		{"spec.discovery.workloadSelector.matchLabels", "name part"},
		{"spec.discovery.workloadSelector.matchLabels", "c d"},
		{"spec.discovery.dependencySelector.matchExpressions[0].values", "must be specified"},
		{"spec.schedule.windows[0].cron", "timeZone"},
		{"spec.schedule.windows[0].duration", "units"},
		{"spec.schedule.windows[0].timeZone", "where KICK runs"},
		{"spec.schedule.windows[0].kind", "Allow"},
		{"spec.schedule.windows[2].cron", "no date ever matches"},
	})
}

// These policies are valid, but close to the errors above.
func TestWellFormedPoliciesPass(t *testing.T) {
	for name, created := range map[string]*v1alpha1.KickPolicy{
		"the selector {}":            policyOf(metav1.LabelSelector{}),
		"an empty value":             policyOf(matching("app", "")),
		"a key with a prefix":        policyOf(matching("kick.dev/app", "web")),
		"a key of 63 characters":     policyOf(matching(strings.Repeat("a", 63), "x")),
		"a value of 63 characters":   policyOf(matching("app", strings.Repeat("a", 63))),
		"In with an empty value":     policyOf(expression("app", "In", "")),
		"NotIn with two values":      policyOf(expression("app", "NotIn", "a", "b")),
		"Exists":                     policyOf(expression("app", "Exists")),
		"DoesNotExist":               policyOf(expression("app", "DoesNotExist")),
		"no windows":                 policyWithWindows(),
		"days as names":              policyWithWindows(open("0 2 * * mon-fri", "2h", "")),
		"a range to Saturday":        policyWithWindows(open("30 10 * * 1-6", "2h", "")),
		"Sunday as 0":                policyWithWindows(open("0 0 * * 0", "1h", "")),
		"minute 59, hour 23":         policyWithWindows(open("59 23 * * *", "1h", "")),
		"the 29th of February":       policyWithWindows(open("0 0 29 2 *", "1h", "")),
		"a step of 1":                policyWithWindows(open("*/1 2 * * *", "1h", "")),
		"more than a day":            policyWithWindows(window(v1alpha1.WindowDeny, "0 0 24 12 *", "72h", "")),
		"half an hour":               policyWithWindows(open("0 2 * * *", "0.5h", "")),
		"a zone":                     policyWithWindows(open("0 2 * * *", "1h", "Europe/Berlin")),
		"the zone UTC":               policyWithWindows(open("0 2 * * *", "1h", "UTC")),
		"spaces between the fields":  policyWithWindows(open("  0   2 * * *  ", "1h", "")),
		"the second Sunday":          policyWithWindows(open("0 2 ? * SUN#2", "1h", "")),
		"Allow and Deny in one list": policyWithWindows(open("0 2 * * *", "4h", ""), window(v1alpha1.WindowDeny, "0 3 * * *", "1h", "")),
	} {
		t.Run(name, func(t *testing.T) { expectErrors(t, policy.Refusals(created), nil) })
	}
}

// An invalid policy may be stored while the webhook is down. The policy can then be fixed or labeled, but not made worse.
func TestAnUpdateIsDeniedOnlyForNewErrors(t *testing.T) {
	good := policyOf(matching("app", "web"))
	bad := policyOf(matching("app", "a b"))
	worse := policyOf(metav1.LabelSelector{MatchLabels: map[string]string{"app": "a b", "tier": "c d"}})
	labelled := bad.DeepCopy()
	labelled.Labels = map[string]string{"team": "x"}
	fine := open("0 2 * * *", "1h", "")
	broken := open("0 2 * * 8", "1h", "")
	other := open("0 0 30 2 *", "1h", "")
	ambiguous := open("0 8 1-7 * 1", "1h", "")
	for name, tc := range map[string]struct {
		old, updated *v1alpha1.KickPolicy
		errs         int
	}{
		"an ambiguous window is added":        {policyWithWindows(fine), policyWithWindows(fine, ambiguous), 1},
		"a stored one stays":                  {policyWithWindows(ambiguous), policyWithWindows(fine, ambiguous), 0},
		"a good one made bad":                 {good, bad, 1},
		"a bad one fixed":                     {bad, good, 0},
		"a bad one labelled":                  {bad, labelled, 0},
		"a bad one made worse":                {bad, worse, 1},
		"a worse one made less bad":           {worse, bad, 0},
		"a good one left as it was":           {good, good, 0},
		"a bad window moved down":             {policyWithWindows(broken), policyWithWindows(fine, broken), 0},
		"a bad window moved up":               {policyWithWindows(fine, broken), policyWithWindows(broken), 0},
		"a bad window removed before another": {policyWithWindows(other, broken), policyWithWindows(broken), 0},
		"a bad window doubled":                {policyWithWindows(broken), policyWithWindows(broken, broken), 1},
		"a bad window made bad otherwise":     {policyWithWindows(broken), policyWithWindows(other), 1},
		"a second error in a bad window":      {policyWithWindows(broken), policyWithWindows(open("0 2 * * 8", "3", "")), 1},
	} {
		t.Run(name, func(t *testing.T) {
			if got := policy.AddedErrors(policy.Refusals(tc.old), policy.Refusals(tc.updated)); len(got) != tc.errs {
				t.Errorf("errors %v, want %d", got, tc.errs)
			}
		})
	}
}

func TestTheEmptySelectorGetsOneWarningForKubeSystem(t *testing.T) {
	g := newGuard(t, interceptor.Funcs{}, &corev1.Namespace{Name: "shop"})
	validator := &policyValidator[*v1alpha1.ClusterKickPolicy]{resolver: g.resolver, clock: g.clock}
	some := &v1alpha1.ClusterKickPolicy{Name: "all"}
	some.Spec.Discovery = &managingPolicy().Spec.Discovery
	all := some.DeepCopy()
	all.Spec.Discovery.WorkloadSelector = metav1.LabelSelector{}
	for old, want := range map[*v1alpha1.ClusterKickPolicy]bool{some: true, all: false} {
		got, err := validator.ValidateUpdate(t.Context(), old, all)
		if err != nil || slices.ContainsFunc(got, func(text string) bool { return strings.Contains(text, "including kube-system") }) != want {
			t.Errorf("after %v: %q, %v", old.Spec.Discovery.WorkloadSelector, got, err)
		}
	}
}

func parse(t testing.TB, p *v1alpha1.KickPolicy) policy.Policy {
	t.Helper()
	parsed, errs := policy.Parse(p)
	if len(errs) > 0 {
		t.Fatal(errs.ToAggregate())
	}
	return parsed
}
