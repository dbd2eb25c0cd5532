package v1alpha1

// Reasons of a KickRequest, by the phase in which they appear. Policies and notifications share a few. The comments of all reasons are
// the text of docs/reasons.md, and hack/reasons describes their form.
const (
	// ReasonProgressing (Pending): KICK is still reading the Secrets and ConfigMaps, or other objects that it needs to decide on a restart.
	// Ends: Automatically, when KICK has read the objects.
	// Do: Nothing. If the reason persists, run `kubectl kick doctor` and check KICK's logs.
	ReasonProgressing = "Progressing"

	// ReasonPolicySuspended (WaitingForGate): every policy that selects the workload is suspended, or a ClusterKickPolicy that applies to
	// the workload is suspended.
	// Ends: When you resume the policy.
	// Do: Set `spec.suspend: false` in the policy that the message names. [In an emergency](leak.md), add `--override-suspend` to a manual
	// restart.
	ReasonPolicySuspended = "PolicySuspended"
	// ReasonDryRun (WaitingForGate): the workload needs a restart, but every policy that selects it is in dry-run mode.
	// Ends: When you turn dry-run mode off.
	// Do: Set `spec.dryRun: false` in the policy if you want the restart.
	ReasonDryRun = "DryRun"
	// ReasonOutsideSchedule (WaitingForGate): the windows of a policy, or the sync windows of an Argo CD project, do not allow a restart
	// now.
	// Ends: Automatically, when the windows allow restarts. The OPENS column shows the time, if KICK knows it.
	// Do: Wait, change the windows, or override.
	ReasonOutsideSchedule = "OutsideSchedule"
	// ReasonNeverOpens (WaitingForGate): there is no time in the next 366 days at which the windows of all policies allow a restart.
	// Ends: When you change the windows, or when a later opening is less than 366 days away.
	// Do: Fix `spec.schedule`, or override. `kubectl kick calendar` shows the windows.
	//
	// ReasonNeverOpens (Policy): the windows of the policy do not allow a restart in the next 366 days. The policy stays Ready.
	// Do: Fix `spec.schedule`, unless this is intended.
	ReasonNeverOpens = "NeverOpens"
	// ReasonScheduleInvalid (WaitingForGate): a policy has an invalid window.
	// Ends: When you fix the window.
	// Do: Fix the field that the status of the policy names.
	//
	// ReasonScheduleInvalid (Policy): a window is invalid, so the policy blocks all its restarts.
	// Do: Fix the field that the message names.
	ReasonScheduleInvalid = "ScheduleInvalid"
	// ReasonMissingSource (WaitingForGate): a required Secret, ConfigMap or key does not exist, so new Pods would fail to start.
	// Ends: When the object or key exists.
	// Do: Create the object or key, or mark the reference in the Pod template as `optional`.
	ReasonMissingSource = "MissingSource"
	// ReasonConfigurationError (WaitingForGate): KICK cannot interpret a sync window of the workload's Argo CD AppProject, or cannot read
	// an Argo CD setting that the window depends on.
	// Ends: When you fix the window or the setting.
	// Do: Fix what the message names, or override.
	ReasonConfigurationError = "ConfigurationError"
	// ReasonHelmInProgress (WaitingForGate): Helm is installing, upgrading or rolling back the release that owns the workload, and has not
	// yet applied its manifests. The reason also appears if KICK cannot read Helm's record of the release.
	// Ends: Automatically, when Helm has applied the manifests or has not updated the release for `restart.rolloutDeadline`. In the second
	// case the reason can become ReleaseFailed. An unreadable record blocks the restart for 30 seconds.
	// Do: Wait, or override. See [Helm](helm.md).
	ReasonHelmInProgress = "HelmInProgress"
	// ReasonReleaseFailed (WaitingForGate): the change is part of a failed Helm or Argo Rollouts release. A restart would run the old code
	// with the configuration of the failed release.
	// Ends: When the next release is applied, the Secret or ConfigMap changes again, or you request a manual restart.
	// Do: Fix the release and deploy again, or restore the Secret or ConfigMap. To restart with the current content, run
	// `kubectl kick restart`.
	ReasonReleaseFailed = "ReleaseFailed"
	// ReasonReleaseInProgress (WaitingForGate): the change is part of a [release of an Argo Rollout](rollouts.md), and
	// Pods of an earlier release are still running. A restart would run the old code with the new configuration.
	// Ends: When the promotion has replaced the old Pods and none remain on standby. A later change or a manual restart also ends the wait.
	// Do: Promote the release. To restart all Pods with the current content, run `kubectl kick restart`.
	ReasonReleaseInProgress = "ReleaseInProgress"
	// ReasonQuietPeriod (WaitingForGate): KICK is waiting for more changes, so that it can apply them in one restart. The reason also
	// appears when a Secret that the CSI driver syncs has returned to its previous content.
	// Ends: Automatically, after `restart.quietPeriod` without a change, and at the latest after `restart.maxQuiet`. For a synced Secret,
	// the wait is six minutes.
	// Do: Nothing.
	ReasonQuietPeriod = "QuietPeriod"
	// ReasonVersionsKeepChanging (WaitingForGate): the secret versions of a SecretProviderClass changed right after each of two restarts,
	// so KICK has stopped restarting for them. Dynamic secrets can cause this.
	// Ends: When the versions have been stable for ten minutes, or another source changes.
	// Do: Fix the SecretProviderClass, or turn off [restarts for the CSI driver](secrets-store-csi.md). `kubectl kick restart` still works.
	ReasonVersionsKeepChanging = "VersionsKeepChanging"
	// ReasonRestartLoop (WaitingForGate): a Secret or ConfigMap changed right after each of at least three restarts, and never while KICK
	// waited. The Pods probably write to it when they start.
	// Ends: When that object or another source changes later, or you request a manual restart.
	// Do: Stop the writer that the message names, or add the label `kick.dev/ignore: "true"` to the Secret or ConfigMap.
	ReasonRestartLoop = "RestartLoop"
	// ReasonPodsDisagree (WaitingForGate): a [Secret that the CSI driver syncs](secrets-store-csi.md) keeps switching
	// between values, because the Pods that mount its SecretProviderClass have different files.
	// Ends: When the Secret has been stable for six minutes. A change of another source or a manual restart still restarts the workload.
	// Do: Restart the workloads with the oldest Pods that mount the SecretProviderClass, or enable rotation in the driver.
	ReasonPodsDisagree = "PodsDisagree"
	// ReasonMinInterval (WaitingForGate): the workload was restarted recently, and the minimum interval between restarts has not yet
	// elapsed.
	// Ends: Automatically, after `restart.minInterval`. While a source changes more often than that, the interval becomes up to ten times
	// as long.
	// Do: Nothing. If the interval grows, stop the writers that the message names. `kubectl kick restart` skips this wait.
	ReasonMinInterval = "MinInterval"
	// ReasonEvictionBlocked (WaitingForGate): Argo Rollouts would not be able to evict the Pods of the Rollout. Possible causes: unready
	// Pods use up `maxUnavailable`, a PodDisruptionBudget never allows a disruption, two budgets select the same Pod, the Rollout reports
	// `InvalidSpec`, or the Argo Rollouts controller is not responding.
	// Ends: When you fix the cause.
	// Do: Follow the message: delete the unready Pods, or fix the budgets, the spec or the controller. An override does not bypass this
	// check.
	ReasonEvictionBlocked = "EvictionBlocked"
	// ReasonDowntime (WaitingForGate): restarting the Argo Rollout could take down all Pods that serve the same traffic at the same time,
	// for example because it has only one replica.
	// Ends: When you change the Rollout or the policies.
	// Do: Add replicas, or set `restart.downtime: Accept` in every policy of the workload. An override does not bypass this check.
	ReasonDowntime = "Downtime"
	// ReasonDisruptionBudget (WaitingForGate): a [PodDisruptionBudget](canaries.md) of the workload allows no
	// disruptions, because Pods are missing or not ready.
	// Ends: When enough of the Pods that the budget selects are ready.
	// Do: Fix those Pods if they do not recover, or override.
	ReasonDisruptionBudget = "DisruptionBudget"
	// ReasonAwaitingCanary (WaitingForGate): another workload, the [canary](canaries.md), restarts with the change first.
	// Ends: When the canary has succeeded or failed.
	// Do: Wait. If the reason persists, check the KickRequest of the canary, or override.
	ReasonAwaitingCanary = "AwaitingCanary"
	// ReasonAwaitingCopy (WaitingForGate): the new content of a [shared source](canaries.md) has been copied to
	// several namespaces, but no running workload in `restart.canaryNamespaces` uses that content yet.
	// Ends: When a copy in a canary namespace gets the content, or the copy in this namespace changes again.
	// Do: Wait for the tool that copies the object. Otherwise make sure that a canary namespace has the content and a workload that uses
	// it, or override.
	ReasonAwaitingCopy = "AwaitingCopy"
	// ReasonCanaryFailed (WaitingForGate): the canary, which restarted with the change first, has failed. This workload keeps its old Pods.
	// Ends: When the canary recovers, or a canary succeeds with corrected content.
	// Do: Fix the Secret or ConfigMap, or fix the canary. To continue without the canary, run the command in the message.
	ReasonCanaryFailed = "CanaryFailed"
	// ReasonConcurrencyLimit (WaitingForGate): a concurrency limit is reached, or another workload with the same PodDisruptionBudget is
	// restarting. The message says which.
	// Ends: Automatically, when other restarts finish.
	// Do: Wait, or raise `restart.maxConcurrent` in the policy or the Helm chart value `maxConcurrentRestarts`.
	ReasonConcurrencyLimit = "ConcurrencyLimit"

	// ReasonProviderUnavailable (WaitingForOwner): Argo CD or Flux is not installed, or KICK cannot read its objects.
	// Ends: When KICK can read the objects.
	// Do: Check the GitOps tool, `spec.gitOps.provider` and KICK's RBAC permissions, or override.
	//
	// ReasonProviderUnavailable (Policy): the GitOps tool in `spec.gitOps.provider` is not installed.
	// Do: Install the tool, or change the provider.
	ReasonProviderUnavailable = "ProviderUnavailable"
	// ReasonOwnerUnknown (WaitingForOwner): no Argo CD or Flux object that deploys to this cluster lists the workload among its resources.
	// Ends: When such an object lists the workload.
	// Do: Read the message and [who owns a workload](gitops.md). If you do not deploy the workload from Git, manage it
	// with a policy without `gitOps`.
	ReasonOwnerUnknown = "OwnerUnknown"
	// ReasonMultipleOwners (WaitingForOwner): more than one Argo CD or Flux object lists the workload among its resources.
	// Ends: When only one object lists the workload.
	// Do: Remove the workload from all but one of the objects, or override.
	ReasonMultipleOwners = "MultipleOwners"
	// ReasonProjectUnknown (WaitingForOwner): the AppProject of the Application does not exist, is outside the namespaces that KICK
	// watches, or does not allow the Application's namespace.
	// Ends: When you fix the AppProject.
	// Do: Create the AppProject, or add the Application's namespace to its `spec.sourceNamespaces`.
	ReasonProjectUnknown = "ProjectUnknown"

	// ReasonOwnerDeleting (WaitingForApplicationSync): the Argo CD or Flux object that owns the workload is being deleted.
	// Ends: When the owner is gone. If the workload still exists, the reason changes to `OwnerUnknown`.
	// Do: Wait, or override.
	ReasonOwnerDeleting = "OwnerDeleting"
	// ReasonOwnerSuspended (WaitingForApplicationSync): reconciliation of the owner is suspended, so its status may be out of date.
	// Ends: When you resume the owner.
	// Do: For Flux, set `spec.suspend: false`. For Argo CD, remove the annotation `argocd.argoproj.io/skip-reconcile`. You can also
	// override.
	ReasonOwnerSuspended = "OwnerSuspended"
	// ReasonSyncInProgress (WaitingForApplicationSync): a sync of the owner is running, has been requested, or is about to start.
	// Ends: Automatically, when the sync finishes.
	// Do: Wait. If the sync is waiting for the workload that needs the restart, terminate the sync or override.
	ReasonSyncInProgress = "SyncInProgress"
	// ReasonOutOfSync (WaitingForApplicationSync): the Argo CD Application is not `Synced`, or Flux's reconciliation has failed, has
	// stalled or could not start.
	// Ends: When a sync succeeds. If automatic sync is off, you have to start the sync.
	// Do: Sync the owner, or fix what the message names. You can also override, or set `gitOps.requireReconciled: false`.
	ReasonOutOfSync = "OutOfSync"

	// ReasonRolloutInProgress (WaitingForRollout): KICK is waiting for a rollout that it did not start. That rollout may make the restart
	// unnecessary.
	// Ends: Automatically, when the rollout finishes or has made no progress for `restart.rolloutDeadline`. The wait ends sooner if a new
	// Pod that does not have the change crashes, or runs for a minute without becoming ready.
	// Do: Nothing.
	ReasonRolloutInProgress = "RolloutInProgress"
	// ReasonRolloutBlocked (WaitingForRollout): the current rollout cannot continue. Possible causes: none of its Pods can start, for
	// example because the image does not exist, a quota refuses its Pods, an old Pod that is down blocks its StatefulSet, or the rollout is
	// stuck and its new Pods already have the change. KICK does not restart the workload, so that `kubectl rollout undo` still returns to
	// the revision that worked.
	// Ends: When you fix the workload or roll it back. KICK then restarts it if any Pods are stale.
	// Do: Fix what the message names, or run `kubectl rollout undo`. `kubectl kick restart` skips this wait.
	//
	// ReasonRolloutBlocked (Executing): KICK's restart cannot continue. Possible causes: the rollout has not begun, the new Pods cannot
	// start or have had no node for five minutes, a quota refuses them, a Pod that is down blocks a StatefulSet or Argo Rollout, or a new
	// Pod does not become ready and a check blocks the restart with the corrected content.
	// With `OnDelete`, a new Pod of a canary has had `restart.rolloutDeadline` to become ready, and is not
	// ready or has not passed the soak time.
	// Ends: When the cause is fixed. Kubernetes can take minutes to create a refused Pod again.
	// Except with `OnDelete`, the request fails after `restart.rolloutDeadline` without progress.
	// Do: Follow the message. For example, delete the Pod that it names.
	ReasonRolloutBlocked = "RolloutBlocked"
	// ReasonOwnPodsStale (WaitingForRollout): an Argo Rollout
	// [refers to this Deployment by `workloadRef`](rollouts.md), and the Deployment also has stale Pods of its
	// own. KICK does not restart the Deployment, because that would start a release of the Rollout.
	// Ends: When the stale Pods are replaced or removed.
	// Do: Delete the Pods, or scale the Deployment to zero if the Rollout can handle all traffic.
	ReasonOwnPodsStale = "OwnPodsStale"
	// ReasonPaused (WaitingForRollout): the Deployment is paused, so KICK does not restart it.
	// Ends: When you resume the Deployment.
	// Do: Run `kubectl rollout resume`.
	//
	// ReasonPaused (Executing): the Deployment was paused after KICK set the `restartedAt` annotation.
	// Ends: When you resume the Deployment.
	// Do: Run `kubectl rollout resume`.
	ReasonPaused = "Paused"

	// ReasonStamping (Executing): the restart is starting. KICK is about to set the `restartedAt` annotation, or `spec.restartAt` of an
	// Argo Rollout. The reason also appears before KICK restores an annotation that was removed.
	// Ends: Automatically.
	// Do: Nothing. If the reason persists, check KICK's logs.
	ReasonStamping = "Stamping"
	// ReasonRollingOut (Executing): KICK has triggered the restart, and the workload's controller is replacing the Pods.
	// Ends: Automatically, when the old Pods are gone. The request fails after `restart.rolloutDeadline` without progress.
	// Do: Nothing. If the rollout is slow, the message says what it is waiting for.
	ReasonRollingOut = "RollingOut"
	// ReasonSoaking (Executing): the rollout of this [canary](canaries.md) is complete, and its new Pods must now stay ready for
	// the soak time, `restart.canarySoak`. If a container restarts, the soak time starts over.
	// Ends: Automatically. The request fails if containers keep restarting for `restart.rolloutDeadline`.
	// Do: Nothing. If the message names a Pod, check its logs.
	ReasonSoaking = "Soaking"
	// ReasonPodsCrashing (Executing): new Pods from KICK's restart are crashing. Old Pods keep running as far as the workload's update
	// strategy allows.
	// Ends: When the Pods recover, or a newer change restarts the workload. The request fails after `restart.rolloutDeadline` without
	// progress.
	// Do: Check the logs of the Pod that the message names. If the change caused the crash, fix the Secret or ConfigMap.
	ReasonPodsCrashing = "PodsCrashing"
	// ReasonAwaitingManualReplacement (Executing): KICK has set the `restartedAt` annotation, but the workload has the update strategy
	// `OnDelete`, so Kubernetes does not replace its Pods.
	// Ends: When you have deleted the old Pods.
	// Do: Delete the old Pods. KICK never deletes Pods.
	ReasonAwaitingManualReplacement = "AwaitingManualReplacement"
	// ReasonRestartDenied (Executing): the API server denied KICK's update of the workload, because KICK lacks an RBAC permission or an
	// admission policy rejects the update.
	// Ends: When the API server accepts the update. KICK keeps retrying.
	// Do: Grant the permission, or exempt KICK from the admission policy that the message names. If it is KICK's own admission policy, see
	// [Security](security.md).
	ReasonRestartDenied = "RestartDenied"

	// ReasonSucceeded (Succeeded): KICK's restart is complete. The message names any Pods that KICK could not verify.
	// Do: Nothing.
	//
	// ReasonSucceeded (Policy): the policy is in effect. The message says if the policy is in dry-run mode, or if a freeze is active.
	// Do: Nothing.
	//
	// ReasonSucceeded (Notification): KICK has found no problem that would prevent delivery.
	// Do: Nothing. To check the receiver, [send a test message](notifications.md).
	ReasonSucceeded = "Succeeded"

	// ReasonAlreadyFresh (NoLongerRequired): the running Pods are already up to date, so KICK did not have to restart them. KICK compares
	// timestamps, which has [known limits](limits.md). With `adoption: Trust`, KICK may have assumed that the Pods are up to date, and the
	// message then says so.
	// Do: Nothing.
	ReasonAlreadyFresh = "AlreadyFresh"
	// ReasonSecretsNotFollowed (NoLongerRequired): no ConfigMap change requires a restart, and KICK cannot verify the workload's Secrets
	// because it runs [without permission to read Secrets](restricted.md). The `SecretsFollowed` condition of a policy
	// also shows this reason.
	// Do: After you change a Secret, run `kubectl kick restart`.
	ReasonSecretsNotFollowed = "SecretsNotFollowed"
	// ReasonNotManaged (NoLongerRequired): no policy selects the workload, or the workload uses no Secret or ConfigMap that a policy
	// covers. This does not mean that the Pods are up to date.
	// Do: If KICK should manage the workload, check the selectors with `kubectl kick preview`.
	ReasonNotManaged = "NotManaged"
	// ReasonTemplateOnly (NoLongerRequired): this workload only [provides the Pod template](rollouts.md) for
	// another workload, such as an Argo Rollout or a Flagger primary. KICK does not restart this workload, and does not report whether any
	// Pods are up to date.
	// Do: Make sure that a policy selects the workload that the message names.
	ReasonTemplateOnly = "TemplateOnly"
	// ReasonWithdrawn (NoLongerRequired): a manual restart was canceled before it began.
	// Do: Nothing.
	//
	// ReasonWithdrawn (Failed): a manual restart was canceled, and the previous restart had failed.
	// Do: Run `kubectl kick explain` to see the earlier failure.
	ReasonWithdrawn = "Withdrawn"

	// ReasonRolloutFailed (Failed): after KICK triggered the restart, the Deployment exceeded its `progressDeadlineSeconds`, or the Argo
	// Rollout did not replace its Pods.
	// Do: Inspect the new Pods, and fix the Secret, the ConfigMap or the workload.
	ReasonRolloutFailed = "RolloutFailed"
	// ReasonRolloutDeadlineExceeded (Failed): the rollout that KICK triggered made no progress for `restart.rolloutDeadline`.
	// Do: Inspect the Pods that the rollout is waiting for. If they are only slow, raise the deadline.
	ReasonRolloutDeadlineExceeded = "RolloutDeadlineExceeded"
	// ReasonStampRemoved (Failed): a tool or user keeps removing the `restartedAt` annotation from the Pod template. The message names the
	// field managers that recently updated the workload.
	// Do: Configure that tool to [keep the annotation](gitops.md), then run
	// `kubectl kick restart`.
	ReasonStampRemoved = "StampRemoved"
	// ReasonRolledBack (Failed): the workload was rolled back while the restart was in progress. KICK does not restart it again for the
	// same change.
	// Do: Fix the Secret or ConfigMap. To retry with the current content, run `kubectl kick restart`.
	ReasonRolledBack = "RolledBack"
)
