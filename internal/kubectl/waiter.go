package kubectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/installation"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

// waiter waits for the changes that were made before it was created.
type waiter struct {
	cluster   *connection.Cluster
	inspector *inspect.Inspector
	key       workload.Key
	uid       types.UID
	// began is the moment of the call. since is the time of --changed-since, zero without that flag.
	began, since time.Time
	// last is the state that was last printed.
	last string
	// written holds the versions of the sources at the first answer, which came at writtenAt.
	written   map[deps.Source]string
	writtenAt time.Time
	// manual is the awaited manual restart. redirected is true while that restart is on its way to the request.
	manual     *v1alpha1.ManualRestart
	redirected bool
	// awaited holds the awaited changes. It is nil until KICK has read all versions in written.
	awaited *assess.Observed
	// readings are those that awaited was made of.
	readings []facts.Reading
}

// checkWatched fails if no KICK watches the namespace, because the wait would never end.
func checkWatched(ctx context.Context, cluster *connection.Cluster, namespace string) error {
	switch installed, err := cluster.Manager(ctx); {
	case apierrors.IsForbidden(err):
		return nil // KICK's answer about the sources will show it.
	case err != nil:
		return err
	case installed == nil:
		return fmt.Errorf("KICK was not found in namespace %s; if it runs elsewhere, set --kick-namespace", cluster.KickNamespace)
	case !installed.Watches(namespace):
		return installation.NotWatched(namespace)
	default:
		return nil
	}
}

// begin notes which workload and which manual restart the wait is for.
func (w *waiter) begin(ctx context.Context) error {
	target, err := w.cluster.Workload(ctx, w.key)
	if err != nil {
		return err
	}
	if runner, _ := w.cluster.Workloads().StandIn(ctx, target); runner != nil { // The first check meets the same error.
		target, w.key = runner, runner.Key
	}
	w.uid = target.UID()
	present, err := w.cluster.Request(ctx, target)
	if present != nil {
		w.manual = present.Spec.Manual
	}
	w.redirected = redirecting(target, present)
	return err
}

// check reads the workload once.
func (w *waiter) check(ctx context.Context) (checkResult, error) {
	if err := w.inspector.ReloadLedger(ctx); err != nil {
		return checkResult{}, err
	}
	target, err := w.cluster.Workload(ctx, w.key)
	if err != nil {
		return checkResult{}, err
	}
	if target.UID() != w.uid {
		return checkResult{}, fmt.Errorf("%s was deleted and recreated during the wait", shown(w.key))
	}
	input, err := w.inspector.Gather(ctx, target)
	if err != nil {
		return checkResult{}, err
	}
	gathered := input.Facts
	for _, unseen := range input.PoliciesUnseen {
		if !gathered.Scope.Managed() {
			return checkResult{}, fmt.Errorf("cannot wait for %s: %s. Not seen: %s", shown(w.key), input.UnseenSelection(), unseen)
		}
		input.Warnings = append(input.Warnings, "not seen: "+unseen)
	}
	if !gathered.Scope.Managed() {
		return checkResult{}, fmt.Errorf("%s, so KICK will not restart it", notManaged(w.key))
	}
	if found := assess.Of(input.Status(), &gathered, input.Settings.TTL, w.cluster.Now()); found.TemplateUsedElsewhere {
		return checkResult{}, fmt.Errorf("cannot wait for %s: %s", shown(w.key), found.Sentence())
	}
	if input.PodsUnseen {
		return checkResult{}, fmt.Errorf("cannot check whether the Pods have the changes: %s", strings.Join(input.Unseen, "; "))
	}
	if missing, err := w.learnChanges(ctx, target, input); missing != "" || err != nil {
		return checkResult{line: missing}, err
	}
	if w.followManual(target, input); w.redirected {
		return checkResult{line: "KICK has not yet processed the restart that its webhook redirected"}, nil
	}
	result, err := w.concludeSince(input)
	result.typos = deps.Typos(target.Described().Annotations, target.Described().PodAnnotations)
	switch {
	case err != nil:
		return result, err
	case result.over:
		return result, w.checkUnfollowedSecrets(ctx, input.Facts.Pods)
	default:
		result.line += crashes(input.Facts.Pods, result.line)
		return result, nil
	}
}

// crashes continues a line with the crashing Pods that it does not name yet. The request only names them after half a minute.
func crashes(pods []freshness.Pod, line string) string {
	var names []string
	for _, pod := range pods {
		if pod.Crashing && !pod.Terminating() && !strings.Contains(line, pod.Name) {
			names = append(names, pod.Name)
		}
	}
	slices.Sort(names)
	return scan.Crashes(names)
}

// checkUnfollowedSecrets fails unless the Pods are newer than the Secrets that the policies cover and KICK may not read. Nothing would
// restart older Pods.
func (w *waiter) checkUnfollowedSecrets(ctx context.Context, pods []freshness.Pod) error {
	for _, reading := range w.readings {
		if !reading.Unreadable {
			continue
		}
		name, metadata := reading.Source.Entry(), source.Metadata(reading.Source.Kind)
		err := w.cluster.Client.Get(ctx, types.NamespacedName{Namespace: w.key.Namespace, Name: reading.Source.Name}, metadata)
		switch {
		case apierrors.IsNotFound(err):
		case apierrors.IsForbidden(err):
			return fmt.Errorf("cannot verify %s for %s: %s, and you may not read it either; if Secrets should not count, set "+
				"discovery.sourceKinds: [ConfigMap] in the policy", reading.Source, shown(w.key), policy.SecretsNotFollowed)
		case err != nil:
			return fmt.Errorf("read the metadata of %s: %w", name, err)
		case freshness.ReadBefore(reading.Source, source.LastWrite(metadata), pods):
			return fmt.Errorf("cannot verify %s for %s: some Pods are older than its last write, and %s; "+
				"run: kubectl kick restart %s -n %s", reading.Source, shown(w.key), policy.SecretsNotFollowed, name, w.key.Namespace)
		}
	}
	return nil
}

// concludeSince is conclude with what --changed-since adds. The failure of an earlier restart does not end the wait for a new change.
func (w *waiter) concludeSince(input explain.Input) (checkResult, error) {
	for _, mount := range input.Facts.Mounts { // What the CSI driver fetches during the wait may have changed in the store before it.
		if !mount.ChangedAt.IsZero() {
			w.awaited.Changes[mount.Class.Source] = mount.ChangedAt
		}
	}
	since := w.checkSince(&input.Facts)
	result, err := w.conclude(input)
	if result.proof = strings.Join(since.proofs, "; "); since.pending == "" {
		return result, err
	}
	w.awaited = nil
	failedEarlier := err != nil && !since.changed
	if result.over || failedEarlier {
		return checkResult{line: since.pending}, nil
	}
	return result, err
}

// followManual picks up a redirected restart once it is in the request, and drops a withdrawn restart.
func (w *waiter) followManual(target *workload.Workload, input explain.Input) {
	if w.redirected || input.Facts.Manual == nil {
		w.manual = input.Facts.Manual
	}
	w.redirected = w.redirected && redirecting(target, input.Request)
}

// learnChanges sets the awaited changes once KICK has read the awaited versions. Until then it says what is missing.
func (w *waiter) learnChanges(ctx context.Context, target *workload.Workload, input explain.Input) (missing string, err error) {
	if len(input.Facts.Missing) > 0 {
		return w.startOver(words.Some(input.Facts.Missing)), nil
	}
	if w.awaited != nil && !input.Guessed { // Only KICK can tell a user without access to a source that the source is gone.
		return "", nil
	}
	readings, runs, err := w.inspector.Readings(ctx, target)
	if errors.Is(err, inspect.ErrNoAnswer) {
		w.writtenAt = w.cluster.Now() // KICK reads nothing meanwhile.
		return err.Error(), nil
	}
	if err != nil {
		return "", err
	}
	for _, reading := range readings {
		if reading.Missing {
			return w.startOver(fmt.Sprintf("the %s %s", reading.Source.Kind, reading.Source.Name)), nil
		}
	}
	if w.awaited != nil {
		return "", nil
	}
	if w.written == nil {
		w.written, w.writtenAt = map[deps.Source]string{}, w.cluster.Now()
		for _, reading := range readings {
			w.written[reading.Source] = reading.Written
		}
	}
	for _, reading := range readings {
		if !w.reached(reading, runs) {
			return fmt.Sprintf("waiting for KICK to read the %s %s%s", reading.Source.Kind, reading.Source.Name, inspect.IfUnread), nil
		}
	}
	w.awaited, w.readings = facts.ObservedIn(readings), readings
	return "", nil
}

// startOver forgets the awaited versions while a required source is missing, since it may return with other content.
func (w *waiter) startOver(missing string) (line string) {
	w.written, w.awaited = nil, nil
	return v1alpha1.ReasonMissingSource + ": new Pods cannot start without " + missing
}

// reached reports whether KICK has read the awaited version of a source or a later one. KICK records each write by an owner of content.
// It does not record the labels and annotations of others, so the record may keep an older version for good.
func (w *waiter) reached(reading facts.Reading, runs bool) bool {
	version, awaited := w.written[reading.Source]
	order, err := resourceversion.CompareResourceVersion(reading.Read, version)
	isRead := err == nil && order >= 0
	if !awaited || isRead || reading.Unreadable {
		return true
	}
	recorded := reading.Read != "" && !reading.WrittenAt.After(reading.ReadAt)
	return recorded && runs && w.cluster.Now().After(w.writtenAt.Add(inspect.AssumeReadAfter))
}

// conclude prints the assessment of the awaited changes. Later changes do not count.
func (w *waiter) conclude(input explain.Input) (checkResult, error) {
	status, wish := input.Status(), w.manual
	if status != nil { // A later manual restart may have replaced the awaited one.
		wish = cmp.Or(stored.CoveringWish(status, wish), wish)
	}
	awaited := input.Facts.Concerning(*w.awaited, wish)
	review := assess.Of(status, &awaited, input.Settings.TTL, w.cluster.Now()).Review()
	switch delivery := review.Delivery(); {
	case delivery == assess.Delivered:
		return delivered(input, review, w.readings), nil
	case delivery == assess.Undeliverable:
		return checkResult{}, fmt.Errorf("the restart of %s failed: %s", shown(w.key), progress(input.Request))
	case status != nil && !status.Phase.Terminal():
		return checkResult{line: progress(input.Request)}, nil
	case len(review.Lacked) == 0 && len(review.Leaving.Pods) > 0:
		return checkResult{line: words.Count(len(review.Leaving.Pods), "old Pod is", "old Pods are") + " still shutting down"}, nil
	default:
		return checkResult{line: "some Pods are stale: KICK has not processed the change yet, or waits for a rollout to finish"}, nil
	}
}
