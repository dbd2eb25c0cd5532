package v1alpha1

// ConditionIntegrationsAvailable is False while KICK cannot do what a policy asks of Argo Rollouts or the Secrets Store CSI driver. The
// rest of the policy stays in force.
const ConditionIntegrationsAvailable = "IntegrationsAvailable"

// Reasons of the condition IntegrationsAvailable.
const (
	// ReasonAvailable: KICK watches the kinds that the policy asks for.
	ReasonAvailable = "Available"
	// ReasonNotInstalled: the API server does not serve such a kind.
	ReasonNotInstalled = "NotInstalled"
	// ReasonRightsMissing: KICK may not watch such a kind; the message names the chart value that grants the rights.
	ReasonRightsMissing = "RightsMissing"
	// ReasonDiscovering: the API server has not answered yet.
	ReasonDiscovering = "Discovering"
)
