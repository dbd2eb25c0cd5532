package histories

import (
	"regexp"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

const (
	// soakTime is longer than the default rolloutDeadline, and so is lateInSoak.
	lateInSoak = 16 * time.Minute
	soakTime   = 18 * time.Minute
	// playTime is more than a rollout with its soak and its deadline.
	playTime = 40 * time.Minute
	// latestMoment is when a disturbance comes if the rollout does not get as far as its moment.
	latestMoment = 4 * time.Minute
	// podStartup is how long a Pod with a probe needs to become ready.
	podStartup = 12 * time.Second
	// userInterval is how often the user looks at the workload.
	userInterval = 20 * time.Second
)

// play is the cluster and the user of one cell.
type play struct {
	kick *kickCluster
	// web is the workload of the cell.
	web *workload
	combination
	guide *guide
	// follower waits for web, and is nil unless that is a canary.
	follower       *workload
	manualRestarts int
	// endDisturbance removes a lasting disturbance.
	endDisturbance func()
	// deletesBrokenPods is true once the user has a correction, which some controllers do not bring to a broken Pod.
	deletesBrokenPods bool
}

// newPlay fills an empty cluster for a cell, and starts KICK.
func newPlay(c *kickCluster, cell combination) *play {
	p := &play{kick: c, combination: cell, endDisturbance: func() {}}
	p.kick.write(db, map[string]string{passwordKey: contentMark + "-1"})
	p.kick.advance(time.Minute)
	slow := fastTiming
	slow.startup = podStartup
	if cell.value == exitsLater {
		slow = withoutProbe()
	}
	spec := workloadSpec{replicas: cell.pods, onDelete: cell.strategy.onDelete, recreate: cell.strategy.recreate}
	p.web = p.kick.create(cell.strategy.kind, "web", spec, slow)
	p.web.parallel = !cell.strategy.ordered
	p.web.fragile = p.ordinalAt(int(cell.pods) - 1)
	if cell.delivery == byKICKAsCanary {
		p.web.labels = map[string]string{v1alpha1.CanaryLabel: "true"}
		p.follower = p.kick.create(v1alpha1.Deployment, "follower", workloadSpec{replicas: 1}, fastTiming)
	}
	p.kick.advance(10 * time.Minute)
	if cell.disturbance == podAlwaysCrashes {
		p.breakOnePod()
	}
	p.kick.advance(time.Hour)
	if cell.delivery != byUnmanagedDeploy {
		p.kick.editPolicy("all", p.setPolicy)
	}
	p.kick.startManager(0, 0)
	p.kick.advance(time.Minute)
	return p
}

// setPolicy has the default delays, which the model's API server does not fill in.
func (p *play) setPolicy(spec *v1alpha1.KickPolicySpec) {
	spec.Discovery.Kinds = allKinds
	spec.Restart = v1alpha1.Restart{
		QuietPeriod: &v1alpha1.Duration{Duration: defaultQuiet}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
		MinInterval: &v1alpha1.Duration{Duration: 30 * time.Second}, Downtime: v1alpha1.DowntimeAccept,
	}
	if p.delivery == byKICKAsCanary {
		spec.Restart.Canary = 1
		spec.Restart.CanarySoak = &v1alpha1.Duration{Duration: soakTime}
	}
}

// ordinalAt is the ordinal of the Pod that a rollout replaces after some others.
func (p *play) ordinalAt(position int) int {
	if p.strategy.kind == v1alpha1.StatefulSet {
		return int(p.pods) - 1 - position
	}
	return position
}

// begin runs the pipeline up to its wait, and plans the rest. The pipeline keeps its state file in the directory.
func (p *play) begin(directory string) {
	if p.moment == beforehand {
		p.disturb()
		p.kick.advance(3 * time.Second)
	}
	p.guide = p.kick.startGuide(directory)
	p.deliver("2" + string(defects[p.value]))
	p.kick.repeat(userInterval, p.actAsUser)
	if p.moment != beforehand {
		p.disturbAtMoment()
	}
}

func (p *play) deliver(value string) {
	p.guide.storeValue(value)
	switch p.delivery {
	case byDeploy, byUnmanagedDeploy:
		delay := 50 * time.Millisecond
		if p.delivery == byUnmanagedDeploy && p.disturbance != sameSecond {
			delay += time.Second
		}
		p.kick.after(delay, p.web.deployNextImage)
	case byDeletion:
		for _, pod := range p.web.live() {
			p.kick.after(2*time.Second, pod.evict)
		}
	case byKICK, byKICKAsCanary:
	}
}

// actAsUser promotes a release, and deletes one Pod that no controller replaces. Unless the user has deployed, that needs KICK's advice.
func (p *play) actAsUser() {
	w := p.web
	if w.argo.phase == pausedAtCanary {
		w.setReleasePhase(promoted)
	}
	pods := w.live()
	slices.SortStableFunc(pods, func(a, b *pod) int { return p.ordinalAt(a.ordinal) - p.ordinalAt(b.ordinal) })
	advised := p.delivery == byDeploy || p.delivery == byUnmanagedDeploy || isAdvisedToDeleteOldPods(w)
	for _, pod := range pods {
		awaited := w.spec.onDelete && advised && pod.outdated()
		hopeless := p.deletesBrokenPods && pod.broken()
		if awaited || hopeless {
			pod.evict()
			return
		}
	}
}

var adviceToDeleteOldPods = regexp.MustCompile(`deleted? (the|all) old Pods`)

func isAdvisedToDeleteOldPods(w *workload) bool {
	return adviceToDeleteOldPods.MatchString(w.c.describeRequest(w))
}
