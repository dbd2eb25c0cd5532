package v1alpha1

// ConditionIntegrationsAvailable is False while KICK cannot do what a policy asks of Argo Rollouts or the Secrets Store CSI driver. The
// rest of the policy stays in force.
const ConditionIntegrationsAvailable = "IntegrationsAvailable"

// Reasons of the condition IntegrationsAvailable.
const (
	// ReasonAvailable (IntegrationsAvailable): KICK watches the kinds that the policy asks for.
	// Do: Nothing.
	ReasonAvailable = "Available"
	// ReasonNotInstalled (IntegrationsAvailable): the API server does not serve such a kind. Ready shows this reason too, and stays True.
	// Do: Install Argo Rollouts or the CSI driver, or take the kind out of the policy.
	ReasonNotInstalled = "NotInstalled"
	// ReasonRightsMissing (IntegrationsAvailable): KICK may not watch such a kind. Ready shows this reason too, and stays True.
	// Do: Set the chart value that the message names.
	ReasonRightsMissing = "RightsMissing"
	// ReasonDiscovering (IntegrationsAvailable): the API server has not answered yet. This ends by itself.
	// Do: Nothing.
	ReasonDiscovering = "Discovering"
)
