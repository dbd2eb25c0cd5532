// Package controllers connects the core to the cluster. Each folder below holds one controller, except queue, which they share. A
// controller gathers facts, asks the core for a decision, stores the decision and acts on it.
//
// How a change leads to a restart:
//
//  1. A watch sees a new version of a Secret or ConfigMap and queues the source (changes/watches.go).
//  2. The source is read, and new content goes into the ledger as a change (changes/controller.go).
//  3. Each consumer gets its KickRequest. The change is marked as pending while a request is missing (restarts/requests.go).
//  4. The workload's key enters a queue, which hands a key to one worker at a time (queue/loop.go).
//  5. The worker reconciles the workload and its request, with what the last reconcile cached (restarts/controller.go).
//  6. The reconcile gathers facts from caches. Unless the workload is idle, it also reads the Pods and the current revision
//     (internal/cluster/facts/snapshot.go).
//  7. assess.Of checks the Pods and names the situation (internal/core/assess/assessment.go).
//  8. request.Next maps the situation to the next status. For stale Pods it asks the gate (internal/core/request/next.go).
//  9. The reconcile stores that status. The write fails if another replica wrote first.
//  10. Only then does KICK set the restartedAt annotation, on the version of the workload that it checked
//     (internal/cluster/workload/stamp.go). The request records that the rollout has started.
//  11. Updates of the rollout's progress enqueue the key again, in batches, until the request ends (restarts/watches.go).
package controllers
