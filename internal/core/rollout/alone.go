package rollout

import appsv1 "k8s.io/api/apps/v1"

// deploymentAlone reports whether a rolled-out Deployment has no other Pods, and whether Pods are known to shut down. Kubernetes
// counts terminating Pods only since 1.35, and not for a ReplicaSet that the history limit has deleted.
func deploymentAlone(deployment *appsv1.Deployment) (alone, leaving bool) {
	terminating, history := deployment.Status.TerminatingReplicas, deployment.Spec.RevisionHistoryLimit
	if terminating == nil || history != nil && *history < 2 {
		return false, false
	}
	return *terminating == 0, *terminating > 0
}

// statefulSetAlone reports whether a rolled-out StatefulSet has no other Pods. A new Pod waits until its predecessor is gone, but
// surplus Pods may still shut down.
func statefulSetAlone(set *appsv1.StatefulSet) bool {
	return partition(set) == 0 && set.Status.Replicas <= replicas(set.Spec.Replicas)
}

// daemonSetAlone reports whether a rolled-out DaemonSet has no other Pods. Its status counts the oldest Pod of each node, so an old
// Pod can remain only on a node that should have none.
func daemonSetAlone(set *appsv1.DaemonSet) bool { return set.Status.NumberMisscheduled == 0 }
