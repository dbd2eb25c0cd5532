package rollout

// Traits are the properties of a workload kind that shared rules depend on. A rule asks for the property that it needs, and not for the
// kind. The zero value describes a Deployment, StatefulSet or DaemonSet.
type Traits struct {
	// RestartsByEviction is true if a restart sets spec.restartAt and leaves the Pod template alone. The workload's controller then evicts
	// the older Pods.
	RestartsByEviction bool
	// SchedulesRestarts is true if a restart time in the future delays the restart. The status stays incomplete until that time.
	SchedulesRestarts bool
	// ProgressFromPods is true if only the Pods show how far a restart has come. The status and the version of the workload do not.
	ProgressFromPods bool
	// HasReleases is true if a new template is rolled out in a release, with Pods of several templates running side by side. All of
	// these Pods count as current.
	HasReleases bool
	// SupportsWorkloadRef is true if the workload may take its Pod template from a Deployment, which may run Pods of its own.
	SupportsWorkloadRef bool
}
