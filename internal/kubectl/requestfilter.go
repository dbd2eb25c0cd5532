package kubectl

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// requestFilter chooses the KickRequests of status and timeline, by the arguments and -l.
type requestFilter struct {
	cluster *connection.Cluster
	// workload is KIND/NAME, empty for all. requestName is the name of its request.
	workload, requestName string
	// source has to be among the causes of a request, or with inHistory among those of an earlier restart. It is zero for all.
	source    sourceref.Source
	inHistory bool
	// selector is for the labels of the workload. selected holds its result for each workload that has been read.
	selector labels.Selector
	selected map[workload.Key]bool
}

// filterInput is what the user has typed.
type filterInput struct {
	command, selector string
	arguments         []string
	namespaces        connection.Namespaces
}

func newRequestFilter(ctx context.Context, s *session.Session, in filterInput) (f *requestFilter, err error) {
	f = &requestFilter{cluster: s.Cluster, selected: map[workload.Key]bool{}}
	if f.selector, err = selection.ParseSelector(in.selector); err != nil {
		return nil, err
	}
	if err := f.parseArguments(in.command, in.arguments); err != nil || f.selector.Empty() {
		return f, err
	}
	namespaces, err := s.Resolve(ctx, in.namespaces)
	for _, namespace := range namespaces {
		all, err := s.Workloads().InNamespace(ctx, namespace)
		if err != nil {
			return nil, err
		}
		for _, w := range all {
			f.selected[w.Key] = f.selector.Matches(w.Labels())
		}
	}
	return f, err
}

func (f *requestFilter) parseArguments(command string, arguments []string) error {
	switch {
	case len(arguments) == 0:
		return nil
	case selection.NamesSourceOrPod(arguments):
		query, err := selection.ParseQuery(command, arguments)
		if query.Pod != "" {
			return fmt.Errorf("KICK restarts workloads, not single Pods: name the workload, or run kubectl kick explain pod/%s", query.Pod)
		}
		f.source = query.Source
		return err
	case !f.selector.Empty():
		return errors.New("the name of a workload cannot be combined with -l: remove the name or the flag")
	default:
		key, err := selection.ParseWorkload("", arguments)
		f.workload = key.ID().String()
		f.requestName = request.Name(key.Kind, key.Name)
		return err
	}
}

func (f *requestFilter) matches(ctx context.Context, r *v1alpha1.KickRequest) bool {
	switch {
	case f.workload != "":
		return r.Name == f.requestName
	case f.source.Name != "" && !f.causedBySource(&r.Status):
		return false
	default:
		return f.selector.Empty() || f.hasLabels(ctx, workload.TargetOf(r))
	}
}

// narrows reports whether the filter leaves out any request.
func (f *requestFilter) narrows() bool {
	return f.workload != "" || f.source.Name != "" || !f.selector.Empty()
}

// concerns is matches for a workload, which need not have a request.
func (f *requestFilter) concerns(w *workload.Workload) bool {
	uses := func(reference sourceref.Reference) bool { return reference.Source == f.source }
	switch {
	case f.workload != "":
		return request.Name(w.Key.Kind, w.Key.Name) == f.requestName
	case f.source.Name != "" && !slices.ContainsFunc(w.References(), uses):
		return false
	default:
		return f.selector.Matches(w.Labels())
	}
}

// causedBySource also reports true for a list of causes that is truncated, and so may have lost the source.
func (f *requestFilter) causedBySource(status *v1alpha1.KickRequestStatus) bool {
	among := func(causes []v1alpha1.SourceChange, omitted int32) bool {
		return omitted > 0 || slices.ContainsFunc(causes, func(cause v1alpha1.SourceChange) bool {
			return cause.Kind == f.source.Kind && cause.Name == f.source.Name
		})
	}
	earlier := f.inHistory && slices.ContainsFunc(status.History, func(record v1alpha1.RestartRecord) bool {
		return among(record.Sources, record.SourcesOmitted)
	})
	return earlier || among(status.Causes, status.CausesOmitted)
}

// hasLabels reads a workload that was created after the list, as during a watch.
func (f *requestFilter) hasLabels(ctx context.Context, key workload.Key) bool {
	if _, known := f.selected[key]; !known {
		if w, _ := f.cluster.Workloads().GetLive(ctx, key); w != nil { // After an error, the next change tries again.
			f.selected[key] = f.selector.Matches(w.Labels())
		}
	}
	return f.selected[key]
}
