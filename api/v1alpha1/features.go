package v1alpha1

// ConditionIntegrationsAvailable is False while a policy asks for Argo Rollouts or the Secrets Store CSI driver, and KICK cannot watch
// their resources. The rest of the policy stays in effect.
const ConditionIntegrationsAvailable = "IntegrationsAvailable"

// Reasons of the condition IntegrationsAvailable.
const (
	// ReasonAvailable (IntegrationsAvailable): KICK is watching the resources that the policy needs.
	// Do: Nothing.
	ReasonAvailable = "Available"
	// ReasonNotInstalled (IntegrationsAvailable): the policy needs Argo Rollouts or the Secrets Store CSI driver, but the cluster does not
	// have its CRD. `Ready` also shows this reason, but stays True.
	// Do: Install the tool, or remove the setting that needs it.
	ReasonNotInstalled = "NotInstalled"
	// ReasonRightsMissing (IntegrationsAvailable): KICK lacks the RBAC permission to watch those resources. `Ready` also shows this reason,
	// but stays True.
	// Do: Set the Helm chart value that the message names.
	ReasonRightsMissing = "RightsMissing"
	// ReasonDiscovering (IntegrationsAvailable): KICK is waiting for the API server to report whether the resources are available.
	// Do: Nothing.
	ReasonDiscovering = "Discovering"
)
