package registration

import (
	"slices"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

const (
	// RancherAnnotation (Annotation): counts as a [restart](admission.md#what-counts-as-a-restart).
	// On: Pod template.
	// Set by: You, through Rancher.
	RancherAnnotation = "cattle.io/timestamp"
	// OpenShiftAnnotation (Annotation): counts as a restart.
	// On: Pod template.
	// Set by: You, through OpenShift's console.
	OpenShiftAnnotation = "openshift.openshift.io/restartedAt"
	// AptakubeAnnotation (Annotation): counts as a restart.
	// On: Pod template.
	// Set by: You, through Aptakube.
	AptakubeAnnotation = "aptakube.com/restartedAt"
)

// RestartButton is the restart action of a tool that writes its own annotation of the Pod template, and not kubectl's restartedAt.
type RestartButton struct {
	Annotation workload.Field
	// Name stands for the button in messages.
	Name string
}

// RestartButtons lists the buttons that the webhooks check as restarts. A new value in any format is a restart, unless the update also
// changes the rest of the Pod template.
var RestartButtons = []RestartButton{
	{RancherAnnotation, "Rancher's Redeploy"},
	{OpenShiftAnnotation, "the restart button of OpenShift's console"},
	{AptakubeAnnotation, "Aptakube's restart button"},
}

// RestartButtonOf returns the button that writes a field, and false if there is none.
func RestartButtonOf(field workload.Field) (RestartButton, bool) {
	i := slices.IndexFunc(RestartButtons, func(button RestartButton) bool { return button.Annotation == field })
	if i < 0 {
		return RestartButton{}, false
	}
	return RestartButtons[i], true
}
