// Package histories contains only tests. A history is one sequence of events in a simulated cluster, in which the real KICK runs in
// virtual time. One goroutine of a history runs at a time, and a seed always gives the same history.
//
// The packages below this one do the work:
//
//	simulator     Kubernetes, Helm, Flux and Argo Rollouts. It knows what each container has read, and writes a trace.
//	runner        runs KICK's controllers, webhook and plugin in the simulator
//	generator     draws random histories, which promises_test.go plays
//	combinations  sets up each cell of a table of ordinary cases, which combinations_test.go checks
//	judge         checks KICK's promises from the trace alone
//	soak          the command that plays random histories with new seeds
//
// The other tests are fixed histories. To write one, start with newScenario in helpers_test.go. partition_test.go is a short example,
// and broken_pod_test.go has bad values and canaries. The judge checks every history at its end. CONTRIBUTING.md has the commands that
// replay a seed and update the files in testdata.
package histories
