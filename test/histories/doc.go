// Package histories holds only tests. They run the real reconcilers and watch handlers of changes and restarts against a model cluster,
// in virtual time. The model knows what every container has really read, so the promises I1 to I8 are checked against the truth and not
// against KICK's own evidence. One goroutine runs at a time, and a seed always gives the same history.
//
// The cluster:
//
//	agenda      virtual time
//	server      the API server: stored objects, versions, watches
//	sources     Secrets and ConfigMaps, with all their past content
//	workload    workloads and their status; rolling has their controllers, objects their API form
//	kubelet     Pods, and what their containers read
//	shape       Pod templates
//	owner       Flux
//
// KICK:
//
//	manager     one process: caches, queues and clocks around the real controllers
//	client      its requests, before each of which it may stall or die
//
// The judge, which reads policies by rules and containers by staleness:
//
//	records     checks the ledger
//	outcome     checks every decision; explain compares it with what the plugin shows
//	stamping    checks every stamp
//
// The tests:
//
//	promises    a story for each promise
//	leaders     two leaders whose requests overtake each other
//	random      random histories, made of actions
//
// `make soak-model` runs many more histories. The flags -rapid.checks, -rapid.steps and -rapid.seed set how many, how long and which.
package histories
