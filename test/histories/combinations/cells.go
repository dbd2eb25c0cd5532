package combinations

import (
	"fmt"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// Cell is one cell of the table.
type Cell struct {
	Strategy    Strategy
	pods        int32
	Delivery    delivery
	Value       valueQuality
	Disturbance disturbance
	moment      moment
}

func (c Cell) String() string {
	return fmt.Sprintf("%s/%d/%s/%s/%s/%s", c.Strategy.Name, c.pods, c.Delivery, c.Value, c.Disturbance, c.moment)
}

// Strategy is a kind of workload with one way to update it.
type Strategy struct {
	Name                        string
	Kind                        v1alpha1.WorkloadKind
	Recreate, OnDelete, Ordered bool
}

// Strategies lists each kind of workload with each of its ways to update.
var Strategies = []Strategy{
	{Name: "Deployment", Kind: v1alpha1.Deployment},
	{Name: "Deployment-Recreate", Kind: v1alpha1.Deployment, Recreate: true},
	{Name: "StatefulSet-OrderedReady", Kind: v1alpha1.StatefulSet, Ordered: true},
	{Name: "StatefulSet-Parallel", Kind: v1alpha1.StatefulSet},
	{Name: "StatefulSet-OnDelete-OrderedReady", Kind: v1alpha1.StatefulSet, OnDelete: true, Ordered: true},
	{Name: "StatefulSet-OnDelete-Parallel", Kind: v1alpha1.StatefulSet, OnDelete: true},
	{Name: "DaemonSet", Kind: v1alpha1.DaemonSet},
	{Name: "DaemonSet-OnDelete", Kind: v1alpha1.DaemonSet, OnDelete: true},
	{Name: "Rollout", Kind: v1alpha1.ArgoRollout},
}

// delivery says who brings the value to the Pods.
type delivery string

// Who brings the value: KICK, a deploy, or a user who deletes the Pods.
const (
	byKICK            delivery = "KICK"
	byKICKAsCanary    delivery = "canary"
	ByDeploy          delivery = "deploy"
	byDeletion        delivery = "deletion"
	byUnmanagedDeploy delivery = "no-policy"
)

type valueQuality string

// What the new value does to the Pods.
const (
	GoodValue      valueQuality = "good"
	BreaksEveryPod valueQuality = "breaks-all"
	BreaksOnePod   valueQuality = "breaks-one"
	// ExitsLater lets a program without a probe exit after some seconds, so that its Pods are ready between the crashes.
	ExitsLater valueQuality = "exits"
)

var defects = map[valueQuality]simulator.Defect{
	GoodValue:      simulator.NoDefect,
	BreaksEveryPod: simulator.Crashes,
	BreaksOnePod:   simulator.InOnePod + simulator.Crashes,
	ExitsLater:     simulator.Exits,
}

type disturbance string

const (
	undisturbed       disturbance = "none"
	nodeDies          disturbance = "node-dies"
	fullNodeJoins     disturbance = "full-node"
	nodesKeepChanging disturbance = "changing-nodes"
	// NodesNeverSettle replaces a node faster than a Pod starts, so that some Pod of a DaemonSet is always starting.
	NodesNeverSettle disturbance = "unsettled-nodes"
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
	undisturbed, nodeDies, fullNodeJoins, nodesKeepChanging, NodesNeverSettle, scalingUp, scalingDown, eviction, probeFails,
	podAlwaysCrashes, manualRestart, newLeader, sameSecond,
}

// moment says when the disturbance comes. For a Pod that has always crashed, it says when the rollout reaches that Pod.
type moment string

const (
	beforehand moment = "beforehand" // before the pipeline
	early      moment = "early"      // with the first new Pod
	late       moment = "late"       // with the last new Pod, or during a canary's soak
)

// All returns the cells that make sense.
func All() []Cell {
	cells := []Cell{{}}
	cells = vary(cells, func(c *Cell, s Strategy) { c.Strategy = s }, Strategies...)
	cells = vary(cells, func(c *Cell, n int32) { c.pods = n }, 1, 4)
	cells = vary(cells, func(c *Cell, d delivery) { c.Delivery = d }, byKICK, byKICKAsCanary, ByDeploy, byDeletion, byUnmanagedDeploy)
	cells = vary(cells, func(c *Cell, v valueQuality) { c.Value = v }, GoodValue, BreaksEveryPod, BreaksOnePod, ExitsLater)
	cells = vary(cells, func(c *Cell, d disturbance) { c.Disturbance = d }, disturbances...)
	cells = vary(cells, func(c *Cell, m moment) { c.moment = m }, beforehand, early, late)
	return slices.DeleteFunc(cells, func(c Cell) bool { return !c.makesSense() })
}

// vary repeats each cell for each choice.
func vary[T any](cells []Cell, set func(*Cell, T), choices ...T) (varied []Cell) {
	for _, cell := range cells {
		for _, choice := range choices {
			set(&cell, choice)
			varied = append(varied, cell)
		}
	}
	return varied
}

func (c Cell) makesSense() bool {
	needsSeveralPods := c.Value == BreaksOnePod ||
		slices.Contains([]disturbance{scalingDown, podAlwaysCrashes, nodesKeepChanging, NodesNeverSettle}, c.Disturbance)
	needsPolicy := c.Value == BreaksOnePod || c.Disturbance == manualRestart // Only a restart by KICK has to notice one broken Pod.
	lastsIntoRestart := slices.Contains([]disturbance{nodeDies, nodesKeepChanging, probeFails}, c.Disturbance)
	switch {
	case needsSeveralPods && c.pods == 1, needsPolicy && c.Delivery == byUnmanagedDeploy:
		return false
	case c.Disturbance == fullNodeJoins, c.Disturbance == NodesNeverSettle: // The scheduler places other Pods elsewhere.
		return c.Strategy.Kind == v1alpha1.DaemonSet
	case c.Disturbance == sameSecond:
		return c.Delivery == byUnmanagedDeploy && c.Value == GoodValue && c.moment == early
	case c.Disturbance == undisturbed:
		return c.moment == early
	default:
		return lastsIntoRestart || c.moment != beforehand
	}
}
