// Package histories holds only tests. They run the real reconcilers and watch handlers of changes and restarts against a model cluster,
// in virtual time. The model knows what every container has really read, so the promises I1 to I11 are checked against the truth and not
// against KICK's own evidence. One goroutine runs at a time, and a seed always gives the same history.
//
// The cluster:
//
//	agenda      virtual time
//	server      the API server: stored objects, versions, watches
//	namespaces  the names of what lies in other namespaces than the first
//	sources     Secrets and ConfigMaps, with all their past content
//	workload    workloads; rolling has their controllers, progress their status, objects their API form
//	argo        the controller of Argo Rollouts, with releases and evictions; argoobjects has their API form
//	pod         Pods, from their binding to their end; podobjects has their API form
//	kubelet     syncs, and what containers read; immutable has the kubelet's copy of an immutable source
//	health      bad content, missing images, and clients that need their server's password
//	helm        Helm, with hooks, --wait and rollbacks; helmobjects has its release records and what it leaves on objects
//	shape       Pod templates
//	declared    sources that containers read from the API server, and the annotation that names them
//	owner       Flux
//
// KICK:
//
//	manager     one process: caches, queues and clocks around the real controllers; loop runs one of them
//	client      its requests, before each of which it may stall or die
//
// The judge reads policies by rules and containers by staleness. It remembers KICK's work in dealings.
//
//	records     checks the ledger
//	trust       says what the Pods count as having under adoption: Trust
//	outcome     checks every decision; explain compares it with what the plugin shows
//	stamping    checks every stamp; need and exempt say whether a Pod called for it
//	tries       checks that a follower waits until the Pods of its canaries have lasted; sharing has the rules for copies
//	evictions   checks that a Rollout can be restarted
//	claims      checks that every Pod carries a change when KICK says so, and afterwards
//	failures    checks every failure by its reason
//	lateness    checks that no step is overdue; permission says since when a restart may run
//	waits       checks that every workload gets healthy and fresh within minutes, or is Stalled for a true cause
//	earliness   checks that no change goes out before its release
//	excuses     lists the known limits, each with a cap
//
// The tests:
//
//	promises    a story for each promise
//	node        stories that were seen on a real node
//	canaries    stories of canaries; clustercanaries has those under a cluster policy
//	corrections stories of a shared canary whose bad content is corrected
//	adoption    stories of adoption: Trust
//	releases    stories of Argo Rollouts
//	impasses    stories of rollouts that need a person
//	partition   a story of Pods below a partition
//	leaders     two leaders whose requests overtake each other
//	random      random histories, made of actions, wishes and mishaps; settle ends them
//	word        random histories under cluster policies, which nothing in the namespace lifts; redirects has their guard
//	together    random histories of workloads that share a canary or a budget
//	copies      random histories of a Secret that is copied between namespaces, with one canary for all
//	withoutsecrets  random histories in which followSecrets is switched off and on
//	deploys     random histories of deploys, typos, renewals and autoscalers under the default policy
//
// `make soak-model` runs many more histories. The flags -rapid.checks, -rapid.steps and -rapid.seed set how many, how long and which.
package histories
