package kubectl

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

func newWait(c *connection) *cobra.Command {
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "wait KIND/NAME",
		Short: "Wait until the Pods of a workload carry every change made so far",
		Long: "Waits until every change of the sources of a workload that was made before the call, and a restart that was asked\n" +
			"for before it, is carried by the running Pods or needs no restart. A change that KICK has not read yet counts, too;\n" +
			"changes after the call do not. It fails if the restart fails, if nobody manages the workload, and if --timeout ends.",
		Example: "  kubectl create secret generic db --from-env-file=db.env --dry-run=client -o yaml | kubectl apply -f -\n" +
			"  kubectl kick wait deployment/web --timeout 10m",
		Args: cobra.RangeArgs(1, 2),
		RunE: c.withWorkload(func(ctx context.Context, s *session, key workload.Key) error {
			ctx, cancel := watchtools.ContextWithOptionalTimeout(ctx, max(timeout, 0))
			defer cancel()
			return s.waitFor(ctx, key)
		}),
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 0, "How long to wait; 0 for as long as it takes")
	return cmd
}

// pollInterval is the time between two checks of the workload.
const pollInterval = time.Second

func (s *session) waitFor(ctx context.Context, key workload.Key) error {
	w, err := s.newWaiter(ctx, key)
	if err != nil {
		return err
	}
	last := ""
	for {
		seen, err := w.look(ctx)
		switch {
		case ctx.Err() != nil:
			return gaveUp(key, last)
		case err != nil:
			return err
		case seen.over:
			s.say("%s: the Pods carry every change made before %s", shown(key.Kind, key.Name), w.began.UTC().Format(time.RFC3339))
			return nil
		case seen.line != last:
			s.say("%s", seen.line)
			last = seen.line
		}
		select {
		case <-ctx.Done():
			return gaveUp(key, last)
		case <-time.After(pollInterval):
		}
	}
}

func gaveUp(key workload.Key, last string) error {
	if last == "" {
		return fmt.Errorf("gave up waiting for %s before anything was known", shown(key.Kind, key.Name))
	}
	return fmt.Errorf("gave up waiting for %s, which goes on; last seen: %s", shown(key.Kind, key.Name), last)
}

// waiter waits for the changes that were made before it was created.
type waiter struct {
	*inspector
	key   workload.Key
	uid   types.UID
	began time.Time
	// written holds the metadata of the sources, and manual the manual restart, at the start of the wait.
	written map[deps.Source]*metav1.PartialObjectMetadata
	manual  *v1alpha1.ManualRestart
	// changes are the awaited changes, nil until KICK has read all versions in written.
	changes freshness.Changes
}

// checkWatched fails if no KICK watches the namespace, because the wait would never end.
func (s *session) checkWatched(ctx context.Context, namespace string) error {
	switch installed, err := s.installation(ctx); {
	case err != nil:
		return err
	case installed == nil:
		return fmt.Errorf("no KICK is in namespace %s; if it is elsewhere, say so with --kick-namespace", s.kickNamespace)
	case !installed.watches(namespace):
		return notWatched(namespace)
	default:
		return nil
	}
}

func (s *session) newWaiter(ctx context.Context, key workload.Key) (*waiter, error) {
	if err := s.checkWatched(ctx, key.Namespace); err != nil {
		return nil, err
	}
	inspector, err := s.inspect(ctx, key.Namespace)
	if err != nil {
		return nil, err
	}
	w := &waiter{inspector: inspector, key: key, began: s.now(), written: map[deps.Source]*metav1.PartialObjectMetadata{}}
	target, err := s.workload(ctx, key)
	if err != nil {
		return nil, err
	}
	w.uid = target.UID()
	reader := &source.Reader{Cache: s.client, Live: s.client}
	for _, reference := range target.References() {
		metadata, err := reader.Metadata(ctx, source.Key{Namespace: key.Namespace, Source: reference.Source})
		if err != nil {
			return nil, fmt.Errorf("look at the %s %s: %w", reference.Kind, reference.Name, err)
		}
		if metadata != nil {
			w.written[reference.Source] = metadata
		}
	}
	present, err := w.request(ctx, target)
	if present != nil {
		w.manual = present.Spec.Manual
	}
	return w, err
}

// seen is the result of one check: whether the wait is over, and the line to print.
type seen struct {
	over bool
	line string
}

// look checks the workload once.
func (w *waiter) look(ctx context.Context) (seen, error) {
	w.notes = nil
	records, err := ledger.Read(ctx, w.client, w.kickNamespace, w.key.Namespace)
	if apierrors.IsForbidden(err) {
		return seen{}, fmt.Errorf("waiting needs the ledger, which shows the changes that KICK has read: %w", err)
	}
	if err != nil {
		return seen{}, err
	}
	w.records = records
	target, err := w.workload(ctx, w.key)
	if err != nil {
		return seen{}, err
	}
	if target.UID() != w.uid {
		return seen{}, fmt.Errorf("%s was deleted and recreated during the wait", shown(w.key.Kind, w.key.Name))
	}
	look, err := w.lookAt(ctx, target)
	if err != nil {
		return seen{}, err
	}
	gathered := look.gathered
	if !gathered.Scope.Managed() {
		return seen{}, fmt.Errorf("%s is not managed: no KickPolicy of namespace %s selects it, so KICK brings no change to its Pods",
			shown(w.key.Kind, w.key.Name), w.key.Namespace)
	}
	if !gathered.Evidence.PodsRead || !gathered.Evidence.RevisionRead {
		return seen{}, fmt.Errorf("cannot check whether Pods carry the changes: %s", strings.Join(append(w.notes, look.notes...), "; "))
	}
	if unread := w.unread(look.standings); w.changes == nil && unread != "" {
		return seen{line: "KICK has yet to read " + unread}, nil
	}
	if w.changes == nil {
		w.changes = maps.Clone(gathered.Changes)
	}
	return w.judge(look)
}

// unread names the first source in scope whose awaited version KICK has not reached yet.
func (w *waiter) unread(standings map[deps.Source]explain.SourceState) string {
	for _, written := range slices.SortedFunc(maps.Keys(w.written), deps.Source.Compare) {
		switch standings[written].Standing {
		case explain.Ignored, explain.NotCovered, explain.Missing:
			continue
		default:
		}
		record := w.records.Get(source.Key{Namespace: w.key.Namespace, Source: written})
		if !w.reached(record, w.written[written]) {
			return fmt.Sprintf("the %s %s", written.Kind, written.Name)
		}
	}
	return ""
}

// assumeReadAfter is the time after which a running KICK is assumed to have read a write.
const assumeReadAfter = 15 * time.Second

// reached reports whether KICK has read this version of a source or a later one. KICK records a change of content at once.
// It does not record a change of labels or annotations, so the record may keep an older version for good.
func (w *waiter) reached(record *observation.Record, was *metav1.PartialObjectMetadata) bool {
	if record == nil {
		return false
	}
	if order, err := resourceversion.CompareResourceVersion(record.ResourceVersion, was.ResourceVersion); err == nil && order >= 0 {
		return true
	}
	return w.installed.runs() && w.now().After(w.began.Add(assumeReadAfter))
}

// judge checks whether the Pods carry the awaited changes. It ignores later changes.
func (w *waiter) judge(look *look) (seen, error) {
	var status v1alpha1.KickRequestStatus
	if look.request != nil {
		status = look.request.Status
	}
	waitedFor := look.gathered
	waitedFor.Changes, waitedFor.Manual = w.changes, w.manual
	judged := request.Explain(status, waitedFor, w.settings(), w.now())
	maps.DeleteFunc(judged.Open, func(open deps.Source, _ time.Time) bool { // A later manual restart may have replaced the awaited one.
		return open.Kind == v1alpha1.Manual && look.request != nil && covered(look.request, w.manual)
	})
	switch replaced := look.gathered.Evidence.Rollout.Complete && !judged.Stale && len(judged.Undecided) == 0; {
	case replaced && judged.Awaited:
		return seen{line: fmt.Sprintf("old Pods that are still shutting down: %d", len(judged.Leaving))}, nil
	case replaced:
		return seen{over: true}, nil
	case look.request != nil && status.Phase == v1alpha1.PhaseFailed && len(judged.Open) == 0:
		return seen{}, fmt.Errorf("the restart of %s failed: %s", shown(w.key.Kind, w.key.Name), progress(look.request))
	case look.request != nil && !status.Phase.Terminal():
		return seen{line: progress(look.request)}, nil
	default:
		return seen{line: nextStep(look)}, nil
	}
}

// nextStep describes what KICK does next for a workload without an open request.
func nextStep(look *look) string {
	decision := explain.Of(look.input()).Decision
	if decision.Phase == "" {
		return decision.Message
	}
	return fmt.Sprintf("%s, %s: %s", decision.Phase, decision.Reason, decision.Message)
}
