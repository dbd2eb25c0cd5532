// Package histories contains only tests. They run the real reconcilers and watch handlers of the controllers for changes and restarts
// against a simulated cluster, the model, in virtual time. A history is one sequence of events in that cluster. The model knows what every
// container has actually read, and writes a trace. The package judge checks the promises of docs/model.md from that trace alone.
// One goroutine of a history runs at a time, and a seed always gives the same history.
//
// The lists below name the files without _test.go. A "stamp" is a value of the restartedAt annotation.
//
// The simulated cluster:
//
//	clock            virtual time and the event queue
//	server           the API server: stored objects, versions, watches
//	namespaces       the names of objects in other namespaces than the first
//	sources          Secrets and ConfigMaps, with all their past content; also field_managers and source_versions
//	workload         workloads; also workload_controllers, workload_status, and objects for their API objects
//	argo             the controller of Argo Rollouts, with releases and evictions; argoobjects has the API objects
//	pod              Pods, from scheduling to termination; podobjects has the API objects, and jobs the Pods of Jobs
//	nodes            nodes that die, join or are full
//	kubelet          syncs, and what containers read; immutable has the kubelet's caches
//	health           bad content and missing images
//	helm             Helm, with hooks, --wait and rollbacks; helmobjects has its release records and the metadata it sets
//	pod_templates    Pod templates
//	extra_sources    sources that containers read from the API server, and the annotation that names them
//	flux, budget     Flux, and a PodDisruptionBudget
//	manual_restarts  what users do to requests
//
// KICK:
//
//	manager        one process: caches, queues and clocks around the real controllers
//	loop           the work queue of one controller
//	client         the manager's API calls, before each of which the manager may stall or crash
//	network        calls that fail or lose their answer, and watches that break
//	plugin_client  the reads of the kubectl plugin, and webhook its question to the real webhook
//
// The tests:
//
//	trace         writes the trace for the judge, and journal the story that a failure prints
//	promises      the random histories, with a clean and a hostile profile
//	generator     draws those histories; generator_features lists what only some of them have, generator_epilogue their last steps
//	rotation      a rotation with its mishaps; rotation_commands and rotation_pipeline have what its user runs
//	combinations  the table of ordinary combinations; guide is its user, who runs the pipeline of the manual
//	scene         25 workloads of some age, on which scene_output runs the plugin; -update rewrites testdata
//	scenario      the helpers of all other files, whose tests have a fixed sequence of events
//
// `make soak-model` runs many more histories. The flags -rapid.checks, -rapid.steps and -rapid.seed set how many, how long and which.
package histories
