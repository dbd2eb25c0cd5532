package kubectl

import (
	"cmp"
	"context"
	"fmt"
	"io"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/moment"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// forOutput returns a request as kubectl get shows it.
func forOutput(r v1alpha1.KickRequest) v1alpha1.KickRequest {
	r.TypeMeta = connection.RequestType
	r.ManagedFields = nil
	return r
}

// requestList is a KickRequestList with what the requests do not show.
type requestList struct {
	v1alpha1.KickRequestList `json:",inline"`
	// Warnings say why a restart may be missing from the list: KICK is not running, or cannot do some work. They also name
	// the workloads that are down.
	Warnings []string `json:"warnings,omitempty"`
}

// notAskedWarning is for output that could be taken to mean that all is well.
func notAskedWarning(s *session.Session) string {
	scope := "-A"
	if first := cmp.Or(s.HealthNamespaces...); first != "" {
		scope = "-n " + first
	}
	purpose := "for its errors"
	if len(s.HealthNamespaces) > 1 {
		purpose = "for its errors in each namespace"
	}
	return "you may not ask KICK whether it has failed to process a change; " +
		purpose + ", run: kubectl get events " + scope + " --field-selector reason=KickError"
}

// writeRequests prints a KickRequestList as JSON or YAML.
func writeRequests(s *session.Session, format string, requests []v1alpha1.KickRequest, warnings ...string) error {
	list := requestList{Warnings: append(session.HealthWarnings(s.HealthAtStart), warnings...)}
	if s.HealthAtStart.NotPermitted {
		list.Warnings = append(list.Warnings, notAskedWarning(s))
	}
	list.TypeMeta = metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "KickRequestList"}
	list.Items = make([]v1alpha1.KickRequest, len(requests))
	for i := range requests {
		list.Items[i] = forOutput(requests[i])
	}
	return write(s.Out, format, list, nil)
}

// writeRequestDocument prints one request in a stream of JSON or YAML documents.
func writeRequestDocument(out io.Writer, format string, r v1alpha1.KickRequest) error {
	if format == formatYAML {
		if _, err := io.WriteString(out, "---\n"); err != nil {
			return err
		}
	}
	return write(out, format, forOutput(r), nil)
}

// writeRequestsOf prints the current requests of some workloads, if the format is JSON or YAML. A workload need not have a request.
func writeRequestsOf(ctx context.Context, s *session.Session, format string, keys []workload.Key, warnings ...string) error {
	if !isEncoded(format) {
		return nil
	}
	var requests []v1alpha1.KickRequest
	cluster, _ := s.AtOneMoment(moment.NamespacesOf(keys))
	for _, key := range keys {
		var r v1alpha1.KickRequest
		switch err := cluster.Client.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: request.Name(key.Kind, key.Name)}, &r); {
		case apierrors.IsNotFound(err):
		case err != nil:
			return fmt.Errorf("get the KickRequest of %s: %w", key.ID(), err)
		default:
			requests = append(requests, r)
		}
	}
	return writeRequests(s, format, requests, warnings...)
}

// progressSession returns the session for the messages of a command. They go to standard error if standard output is for JSON or YAML.
func progressSession(s *session.Session, format string) *session.Session {
	progress := *s
	if isEncoded(format) {
		progress.Out = s.ErrOut
	}
	return &progress
}
