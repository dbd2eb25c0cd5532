package rollout

import appsv1 "k8s.io/api/apps/v1"

// deploymentAlone reports whether a complete Deployment is known to have no terminating Pods, or known to have some. Kubernetes
// counts them from 1.35 on, and only for the ReplicaSets that the history limit keeps.
func deploymentAlone(deployment *appsv1.Deployment) (alone, leaving bool) {
	terminating, history := deployment.Status.TerminatingReplicas, deployment.Spec.RevisionHistoryLimit
	if terminating == nil || history != nil && *history < 2 {
		return false, false
	}
	return *terminating == 0, *terminating > 0
}

// statefulSetAlone reports whether a complete StatefulSet has no old Pods. A new Pod starts only after its predecessor is gone, but
// surplus Pods may still shut down.
func statefulSetAlone(set *appsv1.StatefulSet) bool {
	return partition(set) == 0 && set.Status.Replicas <= replicas(set.Spec.Replicas)
}

// daemonSetAlone reports whether a complete DaemonSet has no old Pods. Only a node that should run no Pod can still have one.
func daemonSetAlone(set *appsv1.DaemonSet) bool { return set.Status.NumberMisscheduled == 0 }
