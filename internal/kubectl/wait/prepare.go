package wait

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"al.essio.dev/pkg/shellescape"

	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/statefile"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// Prepare is the first round of a wait for an old value, made before the rotation changes anything. It saves what it has seen in the state
// file, and fails if the rotation should not begin. The report is nil if there was no search.
func Prepare(ctx context.Context, s *session.Session, query scan.Query, options Options) (*scan.Report, error) {
	w := newSourceWait(s, scan.Query{In: query.In}, options)
	w.goal.BeforeChange = true
	state, err := statefile.Load(options.StateFile)
	wasFinished := err == nil && state.Finished
	if wasFinished || errors.Is(err, fs.ErrNotExist) {
		state, err = statefile.Begin(ctx, s.Cluster, options.StateFile, query.In)
	}
	if err != nil {
		return nil, err
	}
	if err := w.resume(ctx, state); err != nil {
		return nil, err
	}
	continues := w.state.Found
	r, err := w.checkAfterRead(ctx)
	if err != nil {
		return nil, err
	}
	if err := w.save(false); err != nil {
		return nil, err
	}
	obstacles := r.Obstacles()
	w.announce(continues)
	r.search.Next = nil
	switch {
	case len(obstacles) == 0:
		r.search.Next = r.stepAfterScan(options)
		if !r.Findings.Has(revocation.OldValueFound) {
			s.PrintErrLine("Warning: the old value was not found, so this counts as a retry.")
		}
		return r.search, nil
	case obstacles.Has(revocation.NotReadable, revocation.OtherOldValue):
		return r.search, r.failure()
	case obstacles.Has(revocation.NeverFound):
		reasons := append([]string{shapeHints[options.OldValue.Shape()]}, r.sentences(obstacles)...)
		if wasFinished {
			reasons = slices.Insert(reasons, 0, options.StateFile+" is of a finished rotation: "+
				"only if the files are still those of that rotation, go on with: "+options.waitCommand())
		} else {
			reasons = append(reasons, statefile.LostAdvice...)
		}
		return r.search, listError("the value of --old-value-file was not found in "+r.search.In.Any(), reasons)
	default:
		w.sleepUntilRestartsCount(ctx, obstacles)
		return r.search, listError("the wait would not succeed: fix the following, and run this command again", r.sentences(obstacles))
	}
}

// announce says what the scan takes for granted, because a retry that has lost one of its files looks like a good run.
func (w *sourceWait) announce(continues bool) {
	switch {
	case continues:
		w.PrintErrLine("This scan continues the rotation that began at %s, so --old-value-file must have the same value as then. "+
			"For a new rotation, use a new --state.", text.UTC(w.state.BeganAt))
	case len(w.goal.Unrelated) > 0 && w.memory.Found:
		w.PrintErrLine("This scan begins a new rotation, and assumes that you have not replaced the value anywhere yet.")
	}
}

// stepAfterScan says how a rotation goes on.
func (r *round) stepAfterScan(options Options) advice.Steps {
	var first advice.Steps
	var step string
	if r.Findings.Has(revocation.OldValueFound) {
		step = "store the new value wherever the old one is, "
		if slices.ContainsFunc(r.search.OldValue, isUnused) {
			step += "except in a Secret through which an operator keeps the old one valid, "
		}
		if r.search.HasManualReaders() {
			step += "replace the Pods that KICK will not restart, "
		}
		step += "and "
	} else if first = r.search.UserStep(); first != nil {
		step = "then "
	}
	return append(first, advice.Say(step+"run: "+options.waitCommand())...)
}

// waitCommand needs no namespace, because the state file has them.
func (o Options) waitCommand() string {
	return "kubectl kick wait --old-value-file " + shellescape.Quote(o.OldValueFile) + " --state " + shellescape.Quote(o.StateFile)
}

// checkAfterRead gives KICK some time to read the last writes, so that a new label causes no doubt.
func (w *sourceWait) checkAfterRead(ctx context.Context) (*round, error) {
	for left := scan.ReadTimeout; ; left -= session.PollInterval {
		r, err := w.check(ctx)
		if err != nil || left <= 0 || !r.Findings.Has(revocation.Unread) {
			return r, err
		}
		left -= r.duration
		if !w.options.sleep(ctx, session.PollInterval) {
			return nil, errors.New(session.StopReason(ctx) + " waiting for KICK to read the last writes")
		}
	}
}

var shapeHints = map[credential.Shape]string{
	credential.Plain:      "check the namespaces, and that the file has the value that you are going to revoke",
	credential.Base64:     "the file looks like base64, as kubectl get prints it: decode it with base64 -d",
	credential.Quoted:     "the file looks like a quoted string: save the value without the quotes, for example with jq -r",
	credential.Assignment: "the file looks like key=value: save only the value",
}
