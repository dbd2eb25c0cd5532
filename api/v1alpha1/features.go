package v1alpha1

// ConditionIntegrationsAvailable is False while a policy asks for Argo Rollouts or the Secrets Store CSI driver, and KICK cannot watch
// their resources. The rest of the policy stays in effect.
const ConditionIntegrationsAvailable = "IntegrationsAvailable"

// Reasons of the condition IntegrationsAvailable.
const (
	// ReasonAvailable (IntegrationsAvailable): KICK is watching the resources of Argo Rollouts or the Secrets Store CSI driver that the
	// policy needs.
	// Do: Nothing.
	ReasonAvailable = "Available"
	// ReasonNotInstalled (IntegrationsAvailable): the policy needs Argo Rollouts or the Secrets Store CSI driver, but the cluster does not
	// have its CRD. The `Ready` condition also shows this reason, but stays True.
	// Do: Install Argo Rollouts or the CSI driver, or remove the setting that needs it from the policy.
	ReasonNotInstalled = "NotInstalled"
	// ReasonRightsMissing (IntegrationsAvailable): KICK does not have the RBAC permission to watch the resources of Argo Rollouts or the
	// CSI driver. The `Ready` condition also shows this reason, but stays True.
	// Do: Set the Helm chart value that the message names.
	ReasonRightsMissing = "RightsMissing"
	// ReasonDiscovering (IntegrationsAvailable): KICK is waiting for the API server to report whether the resources are available. The
	// reason clears automatically.
	// Do: Nothing.
	ReasonDiscovering = "Discovering"
)
