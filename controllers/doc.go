// Package controllers connects the core to the cluster. Each folder below holds one controller, except queue, which they share. A
// controller gathers facts, asks the core for a decision, stores the decision and acts on it.
//
// The way from a change to its stamp:
//
//  1. A watch sees a new version of a Secret or ConfigMap and queues the source (changes/watches.go).
//  2. The source is read, and new content goes into the ledger as a change (changes/controller.go).
//  3. Each consumer gets its KickRequest. The change is marked as pending only while one lacks it (restarts/requests.go).
//  4. The workload's key enters a queue, which hands a key to one worker at a time (queue/loop.go).
//  5. The worker begins a pass with the workload, its request and the notes of the last pass (restarts/controller.go).
//  6. The pass gathers facts from caches, and the Pods and revision unless the workload is idle (internal/cluster/facts/snapshot.go).
//  7. assess.Of checks the Pods and names the situation (internal/core/assess/assessment.go).
//  8. request.Next maps the situation to the next status. For stale Pods it asks the gate (internal/core/request/next.go).
//  9. The pass stores that status. The write fails if another replica wrote first.
//  10. Only then the stamp goes onto the version of the workload that was checked (internal/cluster/workload/stamp.go), and the request
//     records that the rollout has begun.
//  11. The steps of the rollout queue the key again, in batches, until the request ends (restarts/watches.go).
package controllers
