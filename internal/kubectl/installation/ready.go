package installation

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
)

// ReadySince returns when KICK's Deployment last became available or unavailable. It is zero if that is not known.
func (m *Manager) ReadySince() time.Time {
	if m == nil {
		return time.Time{}
	}
	for _, condition := range m.Deployment.Status.Conditions {
		if condition.Type == appsv1.DeploymentAvailable {
			return condition.LastTransitionTime.Time
		}
	}
	return time.Time{}
}
