package wait

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

// This file has what the wait for a workload takes from the wait for a source.

// applyRules corrects a result by revocation.CheckWorkload. The sources are read again only while no open request is going to end the wait.
func (w *waiter) applyRules(
	ctx context.Context, target *workload.Workload, input explain.Input, result checkResult, justRead bool,
) (checkResult, error) {
	awaitsRequest := !result.done && input.Request != nil && !input.Request.Status.Phase.Terminal()
	if !justRead && !awaitsRequest {
		switch unread, err := w.readAgain(ctx, target, input, result.done); {
		case errors.Is(err, inspect.ErrNoResponse):
			return checkResult{line: err.Error()}, nil
		case err != nil, unread != "":
			return checkResult{line: unread}, err
		}
	}
	w.reader.RestartedAt = target.OwnRestartAt()
	var findings revocation.Findings
	findings, w.memory = revocation.CheckWorkload(w.memory, w.reader, w.Now())
	w.confirming = w.confirming && result.done && len(findings) == 0
	for _, f := range findings {
		name := f.Source.DisplayName()
		switch {
		case f.Kind == revocation.WentBack:
			return result, fmt.Errorf("%s went back to an earlier value during the wait for %s: do not revoke that value", name, w.key.ID())
		case f.Kind == revocation.Withdrawn:
			return result, fmt.Errorf("%s was deleted or left out during the wait, so %s may lack its change", name, w.key.ID())
		case f.Kind == revocation.JustRemoved:
			result = checkResult{line: name + afterSource[f.Kind], inGrace: true}
		case result.done:
			result = checkResult{line: f.Owner + afterOwner[f.Kind]}
		}
	}
	return result, nil
}

// readAgain reads how the sources are now. Before a success, KICK has to read each write that the Pods may have. It may be a revert.
func (w *waiter) readAgain(ctx context.Context, target *workload.Workload, input explain.Input, done bool) (unread string, err error) {
	readStates, err := w.inspector.ReadStates(ctx, target)
	if err != nil {
		return "", err
	}
	if done && !w.confirming {
		w.confirming = true
		w.writtenVersions = nil
	}
	w.reader.Current = facts.ObservedIn(readStates)
	rolledBack := input.Facts.Revision != nil && input.Facts.Revision.Reused
	for _, first := range w.firstStates {
		n := slices.IndexFunc(readStates, func(state facts.SourceReadState) bool { return state.Source == first.Source && !state.Deleted })
		isNamed := func(reference sourceref.Reference) bool { return reference.Source == first.Source }
		switch {
		case n >= 0 && readStates[n].SetBackSince(first):
			w.reader.Overtaken = append(w.reader.Overtaken, first.Source)
		case n >= 0, first.Deleted, first.Missing:
		case slices.ContainsFunc(target.References(), isNamed), rolledBack && slices.ContainsFunc(w.named, isNamed):
			w.reader.Removed = append(w.reader.Removed, first.Source)
		}
	}
	return w.awaitRead(readStates), nil
}

// checkPodOnlySources checks the sources that an injector has added to the Pods. KICK does not follow those, so a scan decides.
func (w *waiter) checkPodOnlySources(ctx context.Context, result checkResult) (_ checkResult, err error) {
	for _, name := range result.notInTemplate {
		key := source.Key{Namespace: w.key.Namespace, Source: name}
		if w.scans[key] == nil {
			query := scan.Query{In: connection.SingleNamespace(key.Namespace), Source: name, BeforeRevocation: true}
			if w.scans[key], err = scan.Run(ctx, w.ofRound, query); err != nil {
				return result, err
			}
		}
		why := "only its Pods name " + name.DisplayName() + ", so KICK does not follow that source: "
		if unseen := w.scans[key].ForbiddenReads; len(unseen) > 0 {
			result.unverified = true
			result.line = why + unseen[0]
			continue
		}
		for _, found := range w.scans[key].Sources {
			switch consumer := found.Consumer(w.key.ID().String()); {
			case consumer == nil:
			case consumer.State.Stale():
				return checkResult{line: why + consumer.Message(), pods: result.pods}, nil
			case consumer.State != podreport.UpToDate:
				result.unverified = true
				result.line = why + consumer.Why
			}
		}
	}
	return result, nil
}
