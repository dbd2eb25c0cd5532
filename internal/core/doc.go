// Package core is the parent of KICK's formal core: pure functions over plain values. Nothing below it reads a
// clock, talks to a server or keeps state; time is always an argument. docs/model.md gives the rules and their reasons.
//
// What has changed:
//
//	deps         Which sources does a Pod template consume?
//	foreign      Which sources do the annotations of Reloader and Wave name?
//	policy       Which workloads and sources do the policies cover?
//	fingerprint  What is the keyed digest of some content?
//	observation  Has the content changed, and when?
//
// Which changes the Pods have:
//
//	freshness    Do the Pods have the change?
//	csi          Have the mounted files of a Pod rotated?
//	rollout      Is the rollout complete?
//	argo         How does an Argo Rollout restart, and what would stop it?
//	obstacle     Why does a rollout not complete?
//
// When a restart may run:
//
//	gate         Which check holds the restart? It asks the packages of this group.
//	schedule     Are the windows open, and when do they open next?
//	gitops       Who owns the workload, and is that owner in sync?
//	helm         Has Helm applied the release that a change belongs to?
//	disruption   Do the PodDisruptionBudgets have room?
//	canary       Who tries a change first, and may the others follow?
//
// What becomes of a request:
//
//	stored       In which stage has the last decision left it, and what does its restart cover?
//	assess       What is the case? It checks the Pods once, for the manager and the plugin alike.
//	request      Which step follows from the situation?
//	history      What is on record of past restarts, and how long does an ended request stay?
//	notify       Which message is due?
//
// Admission and installation:
//
//	displaced    Which values has KICK's stamp overwritten?
//	wish         Who asked for a redirected restart?
//	selection    Why does a selector miss?
//	selfsigned   When does the manager renew its own certificate?
//	feature      Which rights does an integration need?
//
// Shared by all:
//
//	instant      Which of several times is the earliest or latest?
//	words        How does a message stay short?
package core
