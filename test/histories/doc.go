// Package histories contains only tests. They run the real reconcilers and watch handlers of the controllers for changes and restarts
// against a simulated cluster, the model, in virtual time. A history is one sequence of events in that cluster. The model knows what every
// container has actually read, so the invariants I1 to I11 of docs/model.md are checked against that, and not against KICK's own evidence.
// One goroutine runs at a time, and a seed always gives the same history.
//
// The lists below name the files without _test.go. A "stamp" is a value of the restartedAt annotation.
//
// The simulated cluster:
//
//	clock          virtual time and the event queue
//	server         the API server: stored objects, versions, watches
//	namespaces     the names of objects in other namespaces than the first
//	sources        Secrets and ConfigMaps, with all their past content
//	workload       workloads; also workload_controllers, workload_status, and objects for their API objects
//	argo           the controller of Argo Rollouts, with releases and evictions; argoobjects has the API objects
//	pod            Pods, from scheduling to termination; podobjects has the API objects
//	kubelet        syncs, and what containers read; immutable has the kubelet's cache of immutable sources
//	health         bad content, missing images, and clients that need their server's password
//	helm           Helm, with hooks, --wait and rollbacks; helmobjects has its release records and the metadata it sets
//	pod_templates  Pod templates
//	extra_sources  sources that containers read from the API server, and the annotation that names them
//	flux           Flux
//
// KICK:
//
//	manager  one process: caches, queues and clocks around the real controllers
//	loop     the work queue of one controller
//	client   the manager's API calls, before each of which the manager may stall or crash
//	network  calls that fail or lose their answer, and watches that break
//
// The package judge checks seven promises, from a trace alone:
//
//	promises   the tests, with a clean and a hostile profile
//	generator  draws their histories; also generator_users and generator_faults
//	trace      writes the trace
//
// The oracle checks the invariants in all other tests, decision by decision:
//
//	oracle                  the log of a history, and the checks of stored objects and events
//	oracle_state            what the oracle remembers of KICK's restarts
//	oracle_policies         evaluates policies without the code under test
//	oracle_staleness        compares what containers have read with the changes
//	oracle_adoption         says what KICK may assume under adoption: Trust
//	oracle_ledger           checks the timestamps in the ledger
//	oracle_decision         checks every decision and status
//	oracle_explain          checks that the plugin shows the same result
//	oracle_restart          checks every restart against the gate
//	oracle_need             checks that a Pod needed the restart; oracle_older_pods has the older Pods that are up to date
//	oracle_canaries         checks that followers wait for the soak of their canaries; oracle_shared_canaries does so for copies
//	oracle_eviction         checks that an Argo Rollout can be restarted
//	oracle_release          checks that no change is rolled out before its release
//	oracle_success          checks that every Pod is up to date when KICK reports success, and afterwards
//	oracle_failure          checks every failure against its reason
//	oracle_overdue          checks that no step is overdue; oracle_unblocked says since when a restart may run
//	oracle_liveness         checks that every workload is healthy and fresh within minutes, or is Stalled for a true cause
//	known_limits            lists the known limits. testdata has their cases at the default seed, which -update rewrites
//
// Scenarios, which are tests with a fixed sequence of events:
//
//	invariants        scenarios for I1 to I8, and the helpers of all scenarios
//	missed_changes    cases in which KICK could miss a change, or restart without need
//	node              cases that were seen on a real node
//	canaries          canaries; clustercanaries has the canaries of a cluster policy
//	canary_fixes      a shared canary whose bad content is fixed
//	adoption          adoption: Trust
//	argo_releases     Argo Rollouts
//	blocked_rollouts  rollouts that need a user's action
//	partition         Pods below a partition
//	scaling           a change while an autoscaler adds Pods
//	leaders           two leaders whose API calls interleave
//	lagging_cache     a leader whose cache is behind its own writes
//
// Random histories:
//
//	random          any sequence of actions, manual_restarts and fault_actions; converge ends each history
//	clusterpolicy   cluster policies, which nothing in the namespace can loosen; redirects simulates kubectl rollout restart
//	shared_secret   workloads that share a canary or a PodDisruptionBudget
//	copies          a Secret that is copied between namespaces, with one canary for all copies
//	revocations     the plugin's wait and scan during rotations with rollbacks and lagging copies; plugin_client serves their reads
//	withoutsecrets  followSecrets is switched off and on
//	stuck_tenant    the rollouts of one namespace never move, and the cluster has a concurrency limit
//	deploys         deploys, bad content, renewals and autoscalers under the default policy
//
// `make soak-model` runs many more histories. The flags -rapid.checks, -rapid.steps and -rapid.seed set how many, how long and which.
package histories
