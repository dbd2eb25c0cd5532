// Package simulator is a Kubernetes cluster in virtual time, with Helm, Flux and Argo Rollouts. It knows what each container has actually
// read, which a real cluster does not show, and notes that in a trace for the judge.
//
// The simulator uses KICK's API types and the name sourceref.Source, and calls none of KICK's decisions. Otherwise a fault in KICK could
// hide behind the same fault here. The linter checks its imports. KICK appears only as the [Watcher], which the package runner implements.
//
// Everything happens in events. [Cluster.After] schedules one, and [Cluster.Advance] moves the clock and runs the events that become due.
// Start with [Cluster.Write] for a Secret or ConfigMap, and with [Cluster.Create] for a [Workload]. The workload's controller then creates
// each [Pod], and the kubelet starts its containers at the pace of the workload's [Timing]. The API objects are rendered from that state.
// A "stamp" is a value of the restartedAt annotation.
//
// To let a Pod fail in a new way, see pod_failures.go.
//
// A change must keep the histories deterministic: do not range over a map where the order has an effect, and do not read the real clock.
package simulator
