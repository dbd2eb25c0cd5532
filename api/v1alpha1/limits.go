package v1alpha1

// The limits of a label selector. Its type belongs to Kubernetes and takes no markers, so hack/selectors writes them into the CRDs.
//
// They must not become CEL rules. Before 1.33 Kubernetes applies such rules to an unchanged spec on each write of the status.
const (
	// MaxSelectorTerms bounds matchLabels, and matchExpressions.
	MaxSelectorTerms = 64
	// MaxSelectorValues bounds the values of one expression.
	MaxSelectorValues = 1000
)

// MaxPolicies is how many KickPolicies a namespace may hold, and how many ClusterKickPolicies a cluster. The webhook checks it.
const MaxPolicies = 1000
