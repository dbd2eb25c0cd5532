package migrate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// difference is one kind of difference between KICK and the other tool, with the objects that it concerns.
type difference struct {
	text  string
	names []string
	// needsDecision is true if the user has to decide about each object before the migration, so that all of them are named.
	needsDecision bool
}

var quotedValuePattern = regexp.MustCompile(`"(\\.|[^"\\])*"`)

// addDifference records a difference. Texts that differ only in a quoted value are of one kind, and only the first text is kept.
func (m *Migration) addDifference(name, text string) *difference {
	kind := quotedValuePattern.ReplaceAllString(text, "")
	if m.differencesByKind[kind] == nil {
		m.differencesByKind[kind] = &difference{text: text}
		m.differences = append(m.differences, m.differencesByKind[kind])
	}
	d := m.differencesByKind[kind]
	if !slices.Contains(d.names, name) {
		d.names = append(d.names, name)
	}
	return d
}

func (m *Migration) addDifferenceIf(applies bool, w Workload, text string) {
	if applies {
		m.addDifference(w.qualifiedName(), text)
	}
}

func (m *Migration) addDecisionIf(applies bool, w Workload, text string) {
	if applies {
		m.addDifference(w.qualifiedName(), text).needsDecision = true
	}
}

// compare records the differences that do not depend on the mode.
func (m *Migration) compare() {
	for i := range m.Reloaders {
		r := &m.Reloaders[i]
		for _, note := range r.notes {
			m.addDifference("Reloader in "+r.Namespace, note)
		}
		if r.enabled("reload-on-delete") {
			m.addDifference("Reloader in "+r.Namespace, "runs with --reload-on-delete. "+deletionsMessage)
		}
		if r.flags["webhook-url"] != "" {
			m.addDifference("Reloader in "+r.Namespace, "calls a webhook instead of restarting workloads (--webhook-url), "+
				"so no policy replaces it. KICK will not make these calls.")
		} else if r.enabled("alert-on-reload") {
			m.alerts = true
		}
	}
	if m.WithoutSecrets {
		m.addDifference("all workloads", policy.SecretsNotFollowed+", so changes to Secrets restart nothing. Set followSecrets to true.")
	}
	for _, w := range m.Workloads {
		if slices.ContainsFunc(m.Reloaders, func(r Reloader) bool { return r.HasPaused(w) }) {
			//nolint:gocritic // No policy selects it yet, and Reloader would have resumed it.
			resume := fmt.Sprintf("kubectl rollout resume %s -n %s   # Reloader has paused it", w, w.Namespace)
			m.setupCommands = append(m.setupCommands, resume)
		}
		m.compareReloader(w)
		m.compareWave(w)
	}
}

// compareReloader compares KICK with the Reloader that comes closest to restarting the workload.
func (m *Migration) compareReloader(w Workload) {
	namespace := m.Namespaces[w.Namespace]
	i := slices.IndexFunc(m.Reloaders, func(r Reloader) bool { return r.Restarts(w, namespace) })
	restarts := i >= 0
	if !restarts {
		i = max(0, slices.IndexFunc(m.Reloaders, func(r Reloader) bool { return r.ignoreReason(w, namespace) == "" }))
	}
	r := &m.Reloaders[i]
	annotated := r.triggers(w).Enabled()
	if reason := r.ignoreReason(w, namespace); reason != "" {
		m.addDifferenceIf(annotated, w, "annotated, but Reloader "+reason+", so KICK does not restart these workloads either.")
		return
	}
	for _, warning := range r.Mistakes(w.annotated()) {
		m.addDifference(w.qualifiedName(), warning)
	}
	m.addDifferenceIf(!r.isV1 && r.ambiguous(w), w, `KICK reads annotations as Reloader 1 does. To be safe with version 2, `+
		`write only "true" or "false", and put exclusions next to the auto annotation.`)
	isKick := w.Namespace == m.KickNamespace && w.Labels["app.kubernetes.io/name"] == "kick"
	idle := !annotated && len(w.Consumes) == 0
	if !restarts || idle || isKick {
		return
	}
	if !m.checkSupported(w) {
		return
	}
	m.addDifferenceIf(!r.enabled("reload-on-create"), w,
		"KICK also restarts when a Secret or ConfigMap is created, such as an optional Secret. "+
			"To exclude one, label it kick.dev/ignore=true.")
	_, pauses := r.pausePeriod(w)
	m.addDifferenceIf(pauses && m.honors, w,
		"KICK ignores Reloader's pause-period annotation, and restarts sooner. To keep the delay, select these "+
			"workloads with a copy of the policy that sets restart.quietPeriod and restart.maxQuiet to that period.")
	if w.Kind == string(v1alpha1.ArgoRollout) {
		m.addDecisionIf(w.Downtime, w, downtimeMessage)
		m.addDecisionIf(w.Progressive && w.Annotations[r.RolloutStrategy] != "restart", w, skippedStepsMessage)
		m.addDifferenceIf(w.ReferencedDeployment != "", w,
			"unlike Reloader, KICK also reads the Pod template that workloadRef references. To opt out, set "+
				r.Auto+" to false on the Rollout.")
	}
}

const (
	deletionsMessage = "KICK does not restart a workload when its Secret or ConfigMap is deleted. " +
		"Run kubectl kick restart after a deletion."
	downtimeMessage = "each restart causes downtime, because Argo Rollouts evicts all Pods before it starts new Pods. " +
		"To avoid downtime, run at least two replicas, and keep maxUnavailable below the number of replicas."
	skippedStepsMessage = "Reloader sends a change through the canary steps or the blue-green preview. KICK sets spec.restartAt, " +
		"which skips both.  " +
		"To keep the steps or the preview, give the Secret or ConfigMap a new name for each change."
	acceptedDowntimeMessage = "restart.downtime: Accept lets KICK evict all Pods of a Rollout at the same time, which causes downtime. " +
		"This also applies to Rollouts that you later add or scale down to one replica. By default, Reloader starts new Pods first. " +
		"Without this setting, KICK does not restart such Rollouts, and they keep the old values."
)

// checkSupported reports whether a generated policy can restart a workload. If not, it records the reason as a difference.
func (m *Migration) checkSupported(w Workload) bool {
	reason := unsupportedKinds[w.Kind]
	restartsArgoRollout := func(r Reloader) bool { return r.Restarts(*w.referencedBy, nil) }
	switch {
	case w.Kind == string(v1alpha1.ArgoRollout) && !m.honors:
		reason = "these policies do not restart Argo Rollouts. To include them, run kubectl kick migrate --honor."
	case !m.manages(w.Namespace):
		reason = "KICK does not manage workloads in its own namespace, or in namespaces that it does not watch. " +
			"Move these workloads, or restart them yourself."
	case w.referencedBy != nil && m.honors && slices.ContainsFunc(m.Reloaders, restartsArgoRollout):
		return false
	case w.referencedBy != nil:
		reason = "KICK never restarts a Deployment that an Argo Rollout references with workloadRef. " +
			"Annotate the Rollout, and run kubectl kick migrate --honor again."
	}
	m.addDifferenceIf(reason != "", w, reason)
	return reason == ""
}

var unsupportedKinds = map[string]string{
	"CronJob": "KICK does not trigger CronJobs. The next scheduled run has the new value. To start a run now, " +
		"use kubectl create job --from=cronjob/NAME.",
	"Job":              "KICK does not run a Job again. After a change, delete the Job and create it again.",
	"DeploymentConfig": "KICK does not restart DeploymentConfigs. Convert to a Deployment, or run oc rollout latest after a change.",
}

// ambiguous reports whether the annotations rely on the lenient parsing of Reloader 1.
func (r *Reloader) ambiguous(w Workload) bool {
	nonBoolean := func(name string) bool {
		plain := []string{"", "true", "false"}
		return !slices.Contains(plain, w.Annotations[name]) || !slices.Contains(plain, w.TemplateAnnotations[name])
	}
	excludes := has(w.Annotations, r.SecretExclude) || has(w.Annotations, r.ConfigMapExclude)
	splitAnnotations := excludes && r.Triggers(toolannotation.WorkloadAnnotations{PodTemplate: w.TemplateAnnotations}, false).Enabled()
	return splitAnnotations || slices.ContainsFunc([]string{r.Auto, r.SecretAuto, r.ConfigMapAuto, r.ClassAuto}, nonBoolean)
}

func (m *Migration) compareWave(w Workload) {
	for _, warning := range toolannotation.WaveWarnings(w.annotated()) {
		m.addDifference(w.qualifiedName(), warning)
	}
	m.addDifferenceIf(has(w.Annotations, toolannotation.WaveSchedulingDisabled), w,
		"Wave blocks the scheduling of new Pods, because a Secret or ConfigMap is missing. "+
			"Before you uninstall Wave, create the missing object, or restore schedulerName in the Pod template.")
	m.addDifferenceIf(w.annotatedForWave() && !m.restartedByWave(w), w,
		"annotated, but Wave watches other namespaces only (--namespaces), so KICK does not restart these workloads either.")
	if m.restartedByWave(w) && m.checkSupported(w) {
		m.addDifference(w.qualifiedName(), deletionsMessage)
		extras := strings.TrimSpace(w.Annotations[toolannotation.WaveSecrets] + w.Annotations[toolannotation.WaveConfigMaps])
		m.addDifferenceIf(extras != "" && !m.honors, w, uncoveredSourcesMessage)
	}
}

// generalDifferences are the differences that concern every workload.
var generalDifferences = []string{
	"KICK restarts one workload first, where Reloader restarts all, and the others 15s after its rollout. " +
		"To turn that off, set restart.canary: 0. KICK also waits for 5s without changes, 30s between restarts, rollouts, Helm and " +
		"PodDisruptionBudgets, and restarts at most 50 workloads at a time.",
	"KICK sets the annotation kubectl.kubernetes.io/restartedAt for any --reload-strategy: let your GitOps tool ignore it. " +
		"Removing the old tool's variables or annotations from a Pod template restarts the Pods once.",
	"While both tools run, a change may restart a workload twice. Set restart.quietPeriod: 30s during that time.",
}

// notificationExample is printed as a comment, because it needs a namespace and a Secret.
const notificationExample = `# To replace Reloader's alerts (ALERT_ON_RELOAD), set the chart values notifications.allowedHosts and
# clusterName. Per namespace, put the URL in a Secret team-chat (key url, label kick.dev/notification=true) and apply:
#   apiVersion: kick.dev/v1alpha1
#   kind: KickNotification
#   metadata: {name: team-chat}
#   spec: {events: [Succeeded, Failed], format: Slack, secretRef: {name: team-chat}}   # or Teams, or JSON`
