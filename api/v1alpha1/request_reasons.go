package v1alpha1

// Reasons of a KickRequest, by the phase in which they appear. Policies and notifications share a few. The comments of all reasons are
// the text of docs/reasons.md, and hack/reasons describes their form.
const (
	// ReasonProgressing (Pending): KICK is still reading the sources, or something else that the decision needs.
	// Ends: When KICK has read it.
	// Do: Nothing. If it lasts, run `kubectl kick doctor` and read the manager's log.
	ReasonProgressing = "Progressing"

	// ReasonPolicySuspended (WaitingForGate): every policy that selects the workload is suspended, or a cluster policy is.
	// Ends: When somebody lifts the suspension.
	// Do: Set `spec.suspend: false` in the policy that the message names.
	ReasonPolicySuspended = "PolicySuspended"
	// ReasonDryRun (WaitingForGate): the Pods are stale, and every policy that selects the workload is a dry run.
	// Ends: When somebody ends the dry run.
	// Do: Set `spec.dryRun: false` if you want the restart.
	ReasonDryRun = "DryRun"
	// ReasonOutsideSchedule (WaitingForGate): the windows of a policy, or the sync windows of an Argo CD project, are closed.
	// Ends: By itself, when they open. The column OPENS shows the time, if KICK knows it.
	// Do: Wait, change the windows, or override.
	ReasonOutsideSchedule = "OutsideSchedule"
	// ReasonNeverOpens (WaitingForGate): the windows of the policies do not open, or not together, within 366 days.
	// Ends: When somebody changes the windows, or a later opening comes into sight.
	// Do: Mend `spec.schedule`, or override. `kubectl kick calendar` draws the windows.
	//
	// ReasonNeverOpens (Policy): the windows of the policy do not open within 366 days. The policy stays Ready.
	// Do: Mend `spec.schedule`, unless you mean it.
	ReasonNeverOpens = "NeverOpens"
	// ReasonScheduleInvalid (WaitingForGate): a window of a policy does not parse.
	// Ends: When somebody mends the window.
	// Do: Read the policy's status, which names the field.
	//
	// ReasonScheduleInvalid (Policy): a window does not parse, so the policy permits no restart.
	// Do: Mend the field that the message names.
	ReasonScheduleInvalid = "ScheduleInvalid"
	// ReasonMissingSource (WaitingForGate): new Pods could not start, because a required source or key does not exist.
	// Ends: When the source or key exists.
	// Do: Create it, or mark the reference as `optional`.
	ReasonMissingSource = "MissingSource"
	// ReasonConfigurationError (WaitingForGate): a sync window of the owner's AppProject, or a setting of Argo CD that it depends on,
	// cannot be read.
	// Ends: When somebody mends it.
	// Do: Mend what the message names, or override.
	ReasonConfigurationError = "ConfigurationError"
	// ReasonHelmInProgress (WaitingForGate): Helm installs, upgrades or rolls back the release that owns the workload, and has yet to apply
	// its manifests. Or KICK cannot read the record of that release.
	// Ends: By itself: when Helm has applied the manifests, or has not written the release for `restart.rolloutDeadline`. A record that
	// cannot be read blocks for 30 seconds.
	// Do: Wait, or override. See [Helm](gitops.md#helm).
	ReasonHelmInProgress = "HelmInProgress"
	// ReasonReleaseFailed (WaitingForGate): the change belongs to a release of Helm or Argo Rollouts that has failed. A restart would
	// run the old code with the settings of that release.
	// Ends: With the next release that gets applied, a new change of the source, or a manual restart.
	// Do: Fix the release and deploy again, or restore the source. `kubectl kick restart` restarts with the current content.
	ReasonReleaseFailed = "ReleaseFailed"
	// ReasonReleaseInProgress (WaitingForGate): the change belongs to a [release of an Argo Rollout](rollouts.md#changes-of-a-release),
	// and Pods of an earlier release still run. A restart would run the old code with the new settings.
	// Ends: When the promotion has replaced those Pods and none is on standby, or with a later change or a manual restart.
	// Do: Promote the release. `kubectl kick restart` restarts all Pods with the current content.
	ReasonReleaseInProgress = "ReleaseInProgress"
	// ReasonQuietPeriod (WaitingForGate): KICK waits for further changes, to cover them with one restart. It also waits if a Secret that
	// the CSI driver syncs has its former content again.
	// Ends: By itself, after `restart.quietPeriod` without a change, and at the latest after `restart.maxQuiet`. The synced Secret waits
	// six minutes.
	// Do: Nothing.
	ReasonQuietPeriod = "QuietPeriod"
	// ReasonVersionsKeepChanging (WaitingForGate): the versions of a SecretProviderClass changed right after each of two restarts.
	// Ends: When the versions have held for ten minutes, or another source changes.
	// Do: Mend the class, or stop [following it](secrets-store-csi.md). `kubectl kick restart` still works.
	ReasonVersionsKeepChanging = "VersionsKeepChanging"
	// ReasonRestartLoop (WaitingForGate): a source changed right after each of at least three restarts, and never while KICK waited.
	// The Pods probably write it when they start.
	// Ends: With a later change of that source or of another one, or with a manual restart.
	// Do: Stop the writer that the message names, or give the source the label `kick.dev/ignore: "true"`.
	ReasonRestartLoop = "RestartLoop"
	// ReasonPodsDisagree (WaitingForGate): a [synced Secret](secrets-store-csi.md#synced-secrets) keeps alternating between contents,
	// because the Pods that mount its class have different files.
	// Ends: When one content has stayed for six minutes. A change of another source or a manual restart still restarts the workload.
	// Do: Restart the workloads with the oldest Pods of the class, or enable the driver's rotation.
	ReasonPodsDisagree = "PodsDisagree"
	// ReasonMinInterval (WaitingForGate): the workload was restarted a short while ago.
	// Ends: By itself, after `restart.minInterval`. While a source changes more often than that, the interval grows up to tenfold.
	// Do: Nothing. If the interval grows, stop the writers that the message names. `kubectl kick restart` does not wait.
	ReasonMinInterval = "MinInterval"
	// ReasonEvictionBlocked (WaitingForGate): the controller of an Argo Rollout could not evict the Pods. Unready Pods use up
	// `maxUnavailable`, a PodDisruptionBudget never has room, two budgets select one Pod, the Rollout has `InvalidSpec`, or the controller
	// does not answer.
	// Ends: When the obstacle is gone.
	// Do: Do what the message says: delete the unready Pods, or mend the budgets, the spec or the controller. No override passes this.
	ReasonEvictionBlocked = "EvictionBlocked"
	// ReasonDowntime (WaitingForGate): all Pods of an Argo Rollout that take the same traffic could be gone at once, as with one replica.
	// Ends: When somebody changes the Rollout or the policies.
	// Do: Add replicas, or set `restart.downtime: Accept` in every policy of the workload. No override passes this.
	ReasonDowntime = "Downtime"
	// ReasonDisruptionBudget (WaitingForGate): a [PodDisruptionBudget](concepts.md#disruption-budgets) of the workload has no room,
	// because Pods are missing.
	// Ends: When enough Pods of the budget are ready.
	// Do: Repair the missing Pods if they do not come back, or override.
	ReasonDisruptionBudget = "DisruptionBudget"
	// ReasonAwaitingCanary (WaitingForGate): a [canary](concepts.md#canaries) tries the change first.
	// Ends: When the canary has passed or failed.
	// Do: Wait. If it lasts, read the reason of the canary's request, or override.
	ReasonAwaitingCanary = "AwaitingCanary"
	// ReasonAwaitingCopy (WaitingForGate): several copies of a [shared source](concepts.md#one-canary-for-copies) have had this content,
	// and no running workload in `restart.canaryNamespaces` uses it.
	// Ends: When a copy in those namespaces gets the content, or this copy changes again.
	// Do: Wait for the tool that copies the source, or give a canary namespace the content and a consumer. An override restarts regardless.
	ReasonAwaitingCopy = "AwaitingCopy"
	// ReasonCanaryFailed (WaitingForGate): the workload that tried the change first has failed.
	// Ends: When the canary recovers, or a correction of the source passes.
	// Do: Correct the source or repair the canary. `kubectl kick proceed` goes on regardless.
	ReasonCanaryFailed = "CanaryFailed"
	// ReasonConcurrencyLimit (WaitingForGate): a limit on concurrent restarts is reached, or another workload of the same
	// PodDisruptionBudget restarts. The message says which.
	// Ends: By itself, when other restarts end.
	// Do: Wait, or raise the policy's `restart.maxConcurrent` or the chart's `maxConcurrentRestarts`.
	ReasonConcurrencyLimit = "ConcurrencyLimit"

	// ReasonProviderUnavailable (WaitingForOwner): the GitOps tool is not installed, or KICK cannot read its objects.
	// Ends: When KICK can read them.
	// Do: Check the tool, `spec.gitOps.provider` and KICK's rights, or override.
	//
	// ReasonProviderUnavailable (Policy): the tool that `spec.gitOps.provider` names is not installed.
	// Do: Install the tool, or change the provider.
	ReasonProviderUnavailable = "ProviderUnavailable"
	// ReasonOwnerUnknown (WaitingForOwner): no GitOps object that deploys to this cluster lists the workload.
	// Ends: When one lists it.
	// Do: Read the message and [who owns a workload](gitops.md#who-owns-a-workload). Give a workload outside Git a policy without
	// `gitOps`.
	ReasonOwnerUnknown = "OwnerUnknown"
	// ReasonMultipleOwners (WaitingForOwner): more than one GitOps object lists the workload.
	// Ends: When only one lists it.
	// Do: Take the workload out of all but one, or override.
	ReasonMultipleOwners = "MultipleOwners"
	// ReasonProjectUnknown (WaitingForOwner): the AppProject of the owner does not exist, lies outside the namespaces that KICK watches,
	// or does not admit the owner.
	// Ends: When somebody mends that.
	// Do: Create the project, or add the Application's namespace to its `spec.sourceNamespaces`.
	ReasonProjectUnknown = "ProjectUnknown"

	// ReasonOwnerDeleting (WaitingForApplicationSync): the Argo CD or Flux object that owns the workload is being deleted.
	// Ends: When the owner is gone. A workload that outlives it then shows `OwnerUnknown`.
	// Do: Wait, or override.
	ReasonOwnerDeleting = "OwnerDeleting"
	// ReasonOwnerSuspended (WaitingForApplicationSync): the owner is not being reconciled, so its status may be out of date.
	// Ends: When somebody resumes the owner.
	// Do: Lift Flux's `spec.suspend`, remove the annotation `argocd.argoproj.io/skip-reconcile`, or override.
	ReasonOwnerSuspended = "OwnerSuspended"
	// ReasonSyncInProgress (WaitingForApplicationSync): a sync of the owner is running, requested or due.
	// Ends: By itself, when the sync ends.
	// Do: Wait. If the sync waits for the stale workload, end the sync or override.
	ReasonSyncInProgress = "SyncInProgress"
	// ReasonOutOfSync (WaitingForApplicationSync): the Application is not `Synced`, or Flux has failed, stalled or could not start.
	// Ends: When a sync succeeds. Without automatic syncs, somebody has to start one.
	// Do: Sync, or mend what the message names. Otherwise override, or set `gitOps.requireReconciled: false`.
	ReasonOutOfSync = "OutOfSync"

	// ReasonRolloutInProgress (WaitingForRollout): a rollout that KICK did not start has to end first. It may make the restart needless.
	// Ends: By itself, when the rollout ends or has made no progress for `restart.rolloutDeadline`. Sooner if a new Pod that lacks the
	// change crashes, or runs for a minute without becoming ready.
	// Do: Nothing.
	ReasonRolloutInProgress = "RolloutInProgress"
	// ReasonRolloutBlocked (WaitingForRollout): no Pod of the current rollout can start, for example because its image does not exist,
	// or an old Pod that is down blocks its StatefulSet. KICK does not restart, so that `kubectl rollout undo` still returns to the
	// revision that worked.
	// Ends: When the workload is fixed or rolled back. KICK then restarts the Pods that lack the change.
	// Do: Fix what the message names, or run `kubectl rollout undo`. `kubectl kick restart` does not wait.
	//
	// ReasonRolloutBlocked (Executing): KICK's restart cannot go on. Its new Pods cannot start, a StatefulSet or an Argo Rollout does not
	// replace a Pod that is down, or the gate blocks the correction for a new Pod that does not get ready.
	// Ends: When the obstacle is gone. Without progress for `restart.rolloutDeadline`, the request fails.
	// Do: Do what the message says, such as deleting the Pod that it names.
	ReasonRolloutBlocked = "RolloutBlocked"
	// ReasonOwnPodsStale (WaitingForRollout): the Deployment is [behind a workloadRef](rollouts.md#templates-that-run-elsewhere), and has
	// stale Pods of its own. KICK does not restart the Deployment, because that would start a release of the Rollout.
	// Ends: When those Pods are replaced or removed.
	// Do: Delete the Pods, or scale the Deployment to zero if the Rollout can serve alone.
	ReasonOwnPodsStale = "OwnPodsStale"
	// ReasonPaused (WaitingForRollout): the Deployment is paused, so KICK does not stamp it.
	// Ends: When somebody resumes the Deployment.
	// Do: Run `kubectl rollout resume`.
	//
	// ReasonPaused (Executing): the stamp is on the template of a Deployment that was paused since.
	// Ends: When somebody resumes the Deployment.
	// Do: Run `kubectl rollout resume`.
	ReasonPaused = "Paused"

	// ReasonStamping (Executing): the restart begins. KICK is about to set the restartedAt annotation, or spec.restartAt of an Argo
	// Rollout. KICK also shows this before it sets a removed annotation again.
	// Ends: By itself.
	// Do: Nothing.
	ReasonStamping = "Stamping"
	// ReasonRollingOut (Executing): the stamp is written, and the workload's controller replaces the Pods.
	// Ends: By itself, when the old Pods are gone. Without progress for `restart.rolloutDeadline`, the request fails.
	// Do: Nothing. If the rollout is slow, the message says what it waits for.
	ReasonRollingOut = "RollingOut"
	// ReasonSoaking (Executing): the rollout of a [canary](concepts.md#canaries) is complete, and its new Pods have to stay ready for
	// `restart.canarySoak`. A container restart begins that time again.
	// Ends: By itself. If containers keep restarting for `restart.rolloutDeadline`, the request fails.
	// Do: Nothing. If the message names a Pod, read its logs.
	ReasonSoaking = "Soaking"
	// ReasonPodsCrashing (Executing): new Pods of KICK's restart crash. The old Pods stay as far as the workload's strategy keeps them.
	// Ends: When the Pods recover or a newer change restarts the workload. Without progress for `restart.rolloutDeadline`, the request
	// fails.
	// Do: Read the logs of the Pod that the message names. If the change is the cause, correct the source.
	ReasonPodsCrashing = "PodsCrashing"
	// ReasonAwaitingManualReplacement (Executing): the stamp is on the template of a workload with the update strategy `OnDelete`.
	// Ends: When somebody has deleted the old Pods.
	// Do: Delete them. KICK never deletes a Pod.
	ReasonAwaitingManualReplacement = "AwaitingManualReplacement"
	// ReasonRestartDenied (Executing): the API server refuses the stamp, because KICK lacks a right or an admission policy objects.
	// Ends: When the API server accepts the stamp. KICK keeps trying.
	// Do: Grant the permission, or exempt KICK from the policy that the message names. If that is KICK's own policy, see
	// [A refused restart](security.md#a-refused-restart).
	ReasonRestartDenied = "RestartDenied"

	// ReasonSucceeded (Succeeded): KICK's restart is complete. The message names any Pods that KICK cannot vouch for.
	// Do: Nothing.
	//
	// ReasonSucceeded (Policy): the policy is in force. The message says if it is a dry run, or if a freeze is on.
	// Do: Nothing.
	//
	// ReasonSucceeded (Notification): KICK knows of nothing that keeps messages from being sent.
	// Do: Nothing. A [test message](notifications.md#send-a-test-message) checks the receiver.
	ReasonSucceeded = "Succeeded"

	// ReasonAlreadyFresh (NoLongerRequired): the running Pods carry the change without a restart by KICK, within the [known
	// limits](limits.md). Under `adoption: Trust`, KICK may have taken that on trust: the message says so.
	// Do: Nothing.
	ReasonAlreadyFresh = "AlreadyFresh"
	// ReasonSecretsNotFollowed (NoLongerRequired): no ConfigMap calls for a restart, and KICK cannot verify the workload's Secrets because
	// it runs [without Secrets](installation.md#configmaps-only). A policy's condition SecretsFollowed shows this reason too.
	// Do: After you change a Secret, run `kubectl kick restart`.
	ReasonSecretsNotFollowed = "SecretsNotFollowed"
	// ReasonNotManaged (NoLongerRequired): no policy selects the workload, or it consumes no source that a policy covers. This says
	// nothing about what the Pods carry.
	// Do: If KICK should manage it, check the selectors with `kubectl kick preview`.
	ReasonNotManaged = "NotManaged"
	// ReasonTemplateOnly (NoLongerRequired): another workload [runs this one's template](rollouts.md#templates-that-run-elsewhere). KICK
	// neither restarts this workload nor says what any Pod carries.
	// Do: Have a policy select the workload that the message names.
	ReasonTemplateOnly = "TemplateOnly"
	// ReasonWithdrawn (NoLongerRequired): a restart by hand was withdrawn before it began.
	// Do: Nothing.
	//
	// ReasonWithdrawn (Failed): a restart by hand was withdrawn, and the restart before it had failed.
	// Do: `kubectl kick explain` shows the earlier failure.
	ReasonWithdrawn = "Withdrawn"

	// ReasonRolloutFailed (Failed): after the stamp, the Deployment exceeded its progress deadline, or the Argo Rollout did not replace
	// its Pods.
	// Do: Look at the new Pods, and correct the source or the workload.
	ReasonRolloutFailed = "RolloutFailed"
	// ReasonRolloutDeadlineExceeded (Failed): the rollout after the stamp made no progress for `restart.rolloutDeadline`.
	// Do: Look at the Pods that it waits for. Raise the deadline if they are only slow.
	ReasonRolloutDeadlineExceeded = "RolloutDeadlineExceeded"
	// ReasonStampRemoved (Failed): somebody keeps removing the stamp from the Pod template. The message names recent writers.
	// Do: Make that tool [leave the stamp alone](gitops.md#who-reverts-what), then run `kubectl kick restart`.
	ReasonStampRemoved = "StampRemoved"
	// ReasonRolledBack (Failed): somebody rolled the workload back while the restart was under way. KICK does not restart it again for the
	// same change.
	// Do: Correct the source, or run `kubectl kick restart`.
	ReasonRolledBack = "RolledBack"
)
