package kubectl

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// warnOfSuspensions names the suspended policies, because a suspension shows in no request until a source changes. It also says which
// policies the user may not read.
func warnOfSuspensions(ctx context.Context, s *session.Session, allNamespaces bool) {
	var suspended []string
	anyNamespaced := false
	policies, _, _ := s.ReadablePolicies(ctx)
	for _, p := range policies {
		if p.Suspended && !allNamespaces {
			suspended = append(suspended, p.DisplayName())
			anyNamespaced = anyNamespaced || !p.Cluster
		}
	}
	if allNamespaces {
		stored, _ := inspect.NewResolver(s.Cluster, nil).ListPolicies(ctx, metav1.NamespaceAll)
		for _, object := range stored {
			switch parsed, _ := policy.Parse(object); {
			case parsed.Suspended && parsed.Cluster:
				suspended = append(suspended, parsed.DisplayName())
			case parsed.Suspended:
				suspended = append(suspended, parsed.DisplayName()+" in namespace "+object.GetNamespace())
				anyNamespaced = true
			}
		}
	}
	exception := ""
	if anyNamespaced {
		exception = " A suspended KickPolicy does not stop the workloads that an active policy also manages."
	}
	if slices.Sort(suspended); len(suspended) > 0 {
		s.PrintErrLine("Suspended: %s. Restarts of the selected workloads wait.%s", textutil.JoinShort(suspended), exception)
	}
}
