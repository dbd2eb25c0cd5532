package histories

import (
	"fmt"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// combination is one cell of the table.
type combination struct {
	strategy    strategy
	pods        int32
	delivery    delivery
	value       valueQuality
	disturbance disturbance
	moment      moment
}

func (c combination) String() string {
	return fmt.Sprintf("%s/%d/%s/%s/%s/%s", c.strategy.name, c.pods, c.delivery, c.value, c.disturbance, c.moment)
}

// strategy is a kind of workload with one way to update it.
type strategy struct {
	name                        string
	kind                        v1alpha1.WorkloadKind
	recreate, onDelete, ordered bool
}

var strategies = []strategy{
	{name: "Deployment", kind: v1alpha1.Deployment},
	{name: "Deployment-Recreate", kind: v1alpha1.Deployment, recreate: true},
	{name: "StatefulSet-OrderedReady", kind: v1alpha1.StatefulSet, ordered: true},
	{name: "StatefulSet-Parallel", kind: v1alpha1.StatefulSet},
	{name: "StatefulSet-OnDelete-OrderedReady", kind: v1alpha1.StatefulSet, onDelete: true, ordered: true},
	{name: "StatefulSet-OnDelete-Parallel", kind: v1alpha1.StatefulSet, onDelete: true},
	{name: "DaemonSet", kind: v1alpha1.DaemonSet},
	{name: "DaemonSet-OnDelete", kind: v1alpha1.DaemonSet, onDelete: true},
	{name: "Rollout", kind: v1alpha1.ArgoRollout},
}

// delivery says who brings the value to the Pods.
type delivery string

const (
	byKICK            delivery = "KICK"
	byKICKAsCanary    delivery = "canary"
	byDeploy          delivery = "deploy"
	byDeletion        delivery = "deletion"
	byUnmanagedDeploy delivery = "no-policy"
)

type valueQuality string

const (
	goodValue      valueQuality = "good"
	breaksEveryPod valueQuality = "breaks-all"
	breaksOnePod   valueQuality = "breaks-one"
	// exitsLater lets a program without a probe exit after some seconds, so that its Pods are ready between the crashes.
	exitsLater valueQuality = "exits"
)

var defects = map[valueQuality]defect{goodValue: noDefect, breaksEveryPod: crashes, breaksOnePod: inOnePod + crashes, exitsLater: exits}

type disturbance string

const (
	undisturbed       disturbance = "none"
	nodeDies          disturbance = "node-dies"
	fullNodeJoins     disturbance = "full-node"
	nodesKeepChanging disturbance = "changing-nodes"
	// nodesNeverSettle replaces a node faster than a Pod starts, so that some Pod of a DaemonSet is always starting.
	nodesNeverSettle disturbance = "unsettled-nodes"
	scalingUp        disturbance = "scale-up"
	scalingDown      disturbance = "scale-down"
	eviction         disturbance = "eviction"
	probeFails       disturbance = "probe"
	podAlwaysCrashes disturbance = "crashing-pod"
	manualRestart    disturbance = "manual-restart"
	newLeader        disturbance = "new-leader"
	// sameSecond is a deploy without a policy in the second of the write. With a policy, every deploy is that fast.
	sameSecond disturbance = "same-second"
)

var disturbances = []disturbance{
	undisturbed, nodeDies, fullNodeJoins, nodesKeepChanging, nodesNeverSettle, scalingUp, scalingDown, eviction, probeFails,
	podAlwaysCrashes, manualRestart, newLeader, sameSecond,
}

// moment says when the disturbance comes. For a Pod that has always crashed, it says when the rollout reaches that Pod.
type moment string

const (
	beforehand moment = "beforehand" // before the pipeline
	early      moment = "early"      // with the first new Pod
	late       moment = "late"       // with the last new Pod, or during a canary's soak
)

func combinations() []combination {
	cells := []combination{{}}
	cells = vary(cells, func(c *combination, s strategy) { c.strategy = s }, strategies...)
	cells = vary(cells, func(c *combination, n int32) { c.pods = n }, 1, 4)
	cells = vary(cells, func(c *combination, d delivery) { c.delivery = d }, byKICK, byKICKAsCanary, byDeploy, byDeletion, byUnmanagedDeploy)
	cells = vary(cells, func(c *combination, v valueQuality) { c.value = v }, goodValue, breaksEveryPod, breaksOnePod, exitsLater)
	cells = vary(cells, func(c *combination, d disturbance) { c.disturbance = d }, disturbances...)
	cells = vary(cells, func(c *combination, m moment) { c.moment = m }, beforehand, early, late)
	return slices.DeleteFunc(cells, func(c combination) bool { return !c.makesSense() })
}

// vary repeats each cell for each choice.
func vary[T any](cells []combination, set func(*combination, T), choices ...T) (varied []combination) {
	for _, cell := range cells {
		for _, choice := range choices {
			set(&cell, choice)
			varied = append(varied, cell)
		}
	}
	return varied
}

func (c combination) makesSense() bool {
	needsSeveralPods := c.value == breaksOnePod || slices.Contains([]disturbance{scalingDown, podAlwaysCrashes, nodesKeepChanging, nodesNeverSettle}, c.disturbance)
	needsPolicy := c.value == breaksOnePod || c.disturbance == manualRestart // Only a restart by KICK has to notice one broken Pod.
	lastsIntoRestart := slices.Contains([]disturbance{nodeDies, nodesKeepChanging, probeFails}, c.disturbance)
	switch {
	case needsSeveralPods && c.pods == 1, needsPolicy && c.delivery == byUnmanagedDeploy:
		return false
	case c.disturbance == fullNodeJoins, c.disturbance == nodesNeverSettle: // The scheduler places other Pods elsewhere.
		return c.strategy.kind == v1alpha1.DaemonSet
	case c.disturbance == sameSecond:
		return c.delivery == byUnmanagedDeploy && c.value == goodValue && c.moment == early
	case c.disturbance == undisturbed:
		return c.moment == early
	default:
		return lastsIntoRestart || c.moment != beforehand
	}
}
