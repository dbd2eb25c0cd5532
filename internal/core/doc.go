// Package core is the parent of KICK's rules: pure functions over plain values. Nothing below it reads a clock, talks to a server or
// keeps state, and time is always an argument. docs/model.md gives the rules and their reasons.
//
// What has changed:
//
//	sourceref          Which sources does a Pod template consume?
//	toolannotation     Which sources do the annotations of Reloader and Wave name?
//	policy             Which workloads and sources do the policies select, and why does a selector miss?
//	fingerprint        What is the keyed hash of some content?
//	sourcerecord       Has the content changed, and when? Has KICK read a write?
//	credential         Does a source have the value in a user's file, and where else does that value occur?
//
// Which changes the Pods have:
//
//	freshness          Are the Pods stale or fresh?
//	csi                Have the mounted files of a Pod rotated?
//	rollout            Is the rollout complete, and why not?
//	progress           Does the rollout move, or is it stuck? Is a canary's soak over?
//	argo               How does an Argo Rollout restart, and what would stop it?
//	serving            Does the workload serve, start, or have an outage?
//	revocation         May the user revoke an old value?
//
// When a restart may run:
//
//	gate               Which check blocks the restart? It asks the packages of this group.
//	schedule           Are the windows open, and when do they open next?
//	gitops             Who owns the workload, and is that owner in sync?
//	helm               Has Helm applied the release that a change belongs to?
//	disruption         Do the PodDisruptionBudgets allow a disruption?
//	podsecurity        Would the namespace refuse the new Pods of a restart?
//	slot               Does a workload hold a slot under the concurrency limits?
//	canary             Which workloads restart first, and may the others follow?
//
// What becomes of a request:
//
//	requeststatus      In which stage has the last decision left the request, how does that end, and what does its restart cover?
//	advice             Which command does KICK print, and who may run it?
//	assess             Which situation is the workload in? It checks the Pods once, for the manager and the plugin alike.
//	request            Which step follows from the situation?
//	trial              What has a canary shown with a change?
//	podreport          What does KICK tell the user about the Pods?
//	history            What is recorded of past restarts, and how long does an ended request stay?
//	notify             Which notification is due?
//
// Admission and installation:
//
//	restartannotation  Who asked for a redirected restart, and which values of restartedAt has KICK overwritten?
//	selfsigned         When does the manager renew its own certificate?
//	integration        Which permissions does an optional integration need?
//
// Shared by all:
//
//	timeutil           Which of several times is the earliest or latest?
//	zones              Which rules does a time zone have?
//	textutil           How does a message stay short?
//	sortutil           How do true and false sort?
package core
