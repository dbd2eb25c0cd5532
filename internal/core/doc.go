// Package core is the parent of KICK's formal core: pure functions over plain values. Nothing below it reads a
// clock, talks to a server or keeps state; time is always an argument.
//
// The packages build on each other in this order, and each holds one part of the model:
//
//	instant      the earliest and the latest of several times
//	deps         the sources that a Pod template consumes
//	fingerprint  the keyed digest of a source's content
//	observation  whether a source changed, and when
//	schedule     time windows
//	policy       which workloads and sources the policies cover
//	rollout      how far a workload's rollout is
//	obstacle     why a rollout does not complete
//	freshness    whether running Pods provably carry a change
//	gitops       what Argo CD and Flux say about a workload
//	gate         whether a restart may run now
//	request      the state machine of a KickRequest
//	notify       which messages are due, and when to send them
//
// docs/model.md explains the model and names the tests that prove it.
package core
