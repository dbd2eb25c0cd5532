// Package health says whether KICK is working: whether it has a leader, and which work the leader cannot finish. The leader publishes its
// failures in a Lease, because a failure may be that it cannot write anything in the namespace concerned.
package health

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationv1 "k8s.io/client-go/applyconfigurations/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/textutil"
)

const (
	// failuresLease is the Lease in KICK's namespace whose annotation failuresAnnotation holds the Summary.
	failuresLease = "kick-failures"
	// failuresAnnotation (Annotation): summarizes the work that KICK cannot finish, for the plugin.
	// On: Lease `kick-failures` in KICK's namespace.
	// Set by: KICK.
	failuresAnnotation = "kick.dev/failures"
	// PublishInterval is how often the leader publishes its failures while it has any.
	PublishInterval = 10 * time.Second
	// RenewInterval is how often it publishes that it has none. A summary expires after summaryTTL.
	RenewInterval = 25 * time.Second
	summaryTTL    = time.Minute

	// These bounds keep a summary well below the 256 KiB that the annotations of an object may have.
	maxMessage      = 600
	maxPerNamespace = 10
	maxListed       = 100
	maxNamespaces   = 1000
)

// Failure is work that KICK cannot finish.
type Failure struct {
	// Namespace is empty for a failure that concerns all namespaces. Kind and Name are empty for one that concerns no single workload.
	Namespace string                `json:"namespace,omitempty"`
	Kind      v1alpha1.WorkloadKind `json:"kind,omitempty"`
	Name      string                `json:"name,omitempty"`
	Since     time.Time             `json:"since"`
	Message   string                `json:"message"`
}

// NewFailure describes work, such as "process secret/db", that has failed with an error. The error is nil if no attempt has ended yet.
func NewFailure(concerns workload.Key, since time.Time, work string, err error) Failure {
	message := "KICK has not been able to " + work + " yet, because it is busy or the API server responds slowly"
	if err != nil {
		message = "KICK cannot " + work + ": " + strings.Join(strings.Fields(err.Error()), " ")
	}
	return Failure{
		Namespace: concerns.Namespace, Kind: concerns.Kind, Name: concerns.Name,
		Since: since.UTC().Truncate(time.Second), Message: textutil.Truncate(message, maxMessage),
	}
}

// Workload returns the workload that the failure concerns. Its name is empty for none.
func (f Failure) Workload() workload.Key {
	return workload.Key{Namespace: f.Namespace, Kind: f.Kind, Name: f.Name}
}

// String says where and since when the failure has lasted, and its cause.
func (f Failure) String() string {
	where := ""
	if f.Name != "" {
		where = f.Workload().ID().Qualified() + ", "
	} else if f.Namespace != "" {
		where = "namespace " + f.Namespace + ", "
	}
	return fmt.Sprintf("%ssince %s: %s", where, f.Since.UTC().Format(time.RFC3339), f.Message)
}

// InTurns keeps the oldest failure of each workload, and orders the failures so that the namespaces take turns. A reader that stops early
// then still has the oldest failures of every namespace.
func InTurns(failures []Failure) []Failure {
	failures = slices.Clone(failures)
	slices.SortFunc(failures, func(a, b Failure) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name),
			cmp.Compare(a.Message, b.Message))
	})
	var turns [][]Failure
	seen := map[workload.Key]bool{}
	turnOf := map[string]int{}
	for _, failure := range failures {
		if failure.Name != "" && seen[failure.Workload()] {
			continue
		}
		seen[failure.Workload()] = true
		turn := turnOf[failure.Namespace]
		turnOf[failure.Namespace]++
		if turn == len(turns) {
			turns = append(turns, nil)
		}
		turns[turn] = append(turns[turn], failure)
	}
	return slices.Concat(turns...)
}

// Summary is a bounded list of failures.
type Summary struct {
	Failures []Failure `json:"failures,omitempty"`
	// Omitted counts the further failures of each namespace.
	Omitted map[string]int `json:"omitted,omitempty"`
}

// Summarize bounds a list that InTurns has ordered.
func Summarize(failures []Failure) Summary {
	summary := Summary{Omitted: map[string]int{}}
	listed := map[string]int{}
	for _, failure := range failures {
		switch namespace := failure.Namespace; {
		case len(summary.Failures) < maxListed && listed[namespace] < maxPerNamespace:
			listed[namespace]++
			summary.Failures = append(summary.Failures, failure)
		case summary.Omitted[namespace] == 0 && len(summary.Omitted) >= maxNamespaces:
			summary.Omitted[metav1.NamespaceAll]++
		default:
			summary.Omitted[namespace]++
		}
	}
	return summary
}

// In returns the failures that concern some namespaces. The empty namespace stands for all.
func (s Summary) In(namespaces ...string) Summary {
	all := slices.Contains(namespaces, metav1.NamespaceAll)
	elsewhere := func(other string) bool {
		return !all && other != metav1.NamespaceAll && !slices.Contains(namespaces, other)
	}
	kept := Summary{Failures: slices.Clone(s.Failures), Omitted: maps.Clone(s.Omitted)}
	kept.Failures = slices.DeleteFunc(kept.Failures, func(f Failure) bool { return elsewhere(f.Namespace) })
	maps.DeleteFunc(kept.Omitted, func(other string, _ int) bool { return elsewhere(other) })
	return kept
}

// Union returns the failures of both summaries, each once.
func (s Summary) Union(other Summary) Summary {
	union := Summary{Failures: slices.Clone(s.Failures), Omitted: map[string]int{}}
	for _, failure := range other.Failures {
		if !slices.ContainsFunc(s.Failures, func(known Failure) bool { return known.String() == failure.String() }) {
			union.Failures = append(union.Failures, failure)
		}
	}
	maps.Copy(union.Omitted, s.Omitted)
	maps.Copy(union.Omitted, other.Omitted)
	return union
}

// Count is the number of failures, including the omitted ones.
func (s Summary) Count() int {
	count := len(s.Failures)
	for _, omitted := range s.Omitted {
		count += omitted
	}
	return count
}

// Of returns the failure of a workload, and false if none is listed.
func (s Summary) Of(key workload.Key) (Failure, bool) {
	i := slices.IndexFunc(s.Failures, func(f Failure) bool { return f.Workload() == key })
	if i < 0 {
		return Failure{}, false
	}
	return s.Failures[i], true
}

// MayConcern reports whether a workload of a namespace may be affected although it is not listed: failures of the namespace are omitted,
// or a failure concerns no single workload.
func (s Summary) MayConcern(namespace string) bool {
	near := s.In(namespace)
	return len(near.Omitted) > 0 || slices.ContainsFunc(near.Failures, func(f Failure) bool { return f.Name == "" })
}

// ForUsersOf is In for a reader without access to KICK's namespace. The error of a failure that concerns all namespaces may name other
// namespaces, so it is left out.
func (s Summary) ForUsersOf(namespace string) Summary {
	kept := s.In(namespace)
	for i, failure := range kept.Failures {
		if failure.Namespace == metav1.NamespaceAll {
			kept.Failures[i].Message = "KICK cannot finish work that may concern all namespaces; an administrator can see the error " +
				"with kubectl kick doctor"
		}
	}
	return kept
}

// OnlyCounted leaves out what the failures of a namespace are about.
func (s Summary) OnlyCounted() Summary {
	counted := Summary{Omitted: maps.Collect(maps.All(s.Omitted))}
	for _, failure := range s.Failures {
		if failure.Namespace == metav1.NamespaceAll {
			counted.Failures = append(counted.Failures, failure)
		} else {
			counted.Omitted[failure.Namespace]++
		}
	}
	return counted
}

// Publish stores a summary in KICK's namespace.
func Publish(ctx context.Context, writer client.Writer, kickNamespace string, summary Summary, now time.Time) error {
	text, err := json.Marshal(summary)
	if err != nil {
		return fmt.Errorf("encode the failures: %w", err)
	}
	lease := coordinationv1.Lease(failuresLease, kickNamespace).
		WithAnnotations(map[string]string{failuresAnnotation: string(text)}).
		WithSpec(coordinationv1.LeaseSpec().WithRenewTime(metav1.NewMicroTime(now)))
	if err := writer.Apply(ctx, lease, client.FieldOwner(v1alpha1.FieldManager), client.ForceOwnership); err != nil {
		return fmt.Errorf("write the Lease %s: %w", failuresLease, err)
	}
	return nil
}
