package generator

import (
	"context"
	"encoding/base64"
	"maps"
	"os"
	"path/filepath"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// attempt is one run of the pipeline.
type attempt struct {
	timeout time.Duration
	// stillEncoded is true if the user has forgotten to decode the old value.
	stillEncoded bool
}

func drawAttempts(t *rapid.T) []attempt {
	hasty := attempt{timeout: 2 * time.Second}
	patient := attempt{timeout: runner.WaitTimeout}
	return oneOf(t, "attempts", [][]attempt{{hasty}, {hasty}, {hasty, hasty}, {hasty, patient}, {patient}, {{time.Minute, true}, hasty}}...)
}

// runPipeline retries the pipeline with one state file. Before the last retries, the user intervenes and lets the rollouts finish.
func (r *drawnRotation) runPipeline() (result wait.Result) {
	directory := must.Value(os.MkdirTemp("", "kick-history-"))
	defer func() { must.Value(directory, os.RemoveAll(directory)) }()
	r.StateFile = filepath.Join(directory, "rotation.json")
	for _, a := range r.plan.firstAttempts {
		if result = r.try(a); result == wait.Verified {
			return result
		}
	}
	for left := 3; left > 0 && result != wait.Verified; left-- {
		r.finishPlan()
		r.intervene(r.awaitedSources())
		r.g.c.Advance(5 * time.Minute)
		result = r.try(attempt{timeout: time.Minute})
	}
	return result
}

// try makes one attempt, and tells the judge about it unless the user or a stopped KICK may be the reason for a failure.
func (r *drawnRotation) try(a attempt) wait.Result {
	r.OldValueFile = r.OldValue
	if a.stillEncoded {
		r.OldValueFile = base64.StdEncoding.EncodeToString([]byte(r.OldValue))
	}
	r.changeNeighbours()
	t := r.g.c.Trace
	kickRuns := len(r.g.c.Managers) > 0
	noted := judge.Attempt{From: r.g.c.Now, Related: runner.NamesOf(r.awaitedSources()), All: t.AllWithJobs()}
	result := r.runCommands(a.timeout)
	noted.Rotation = r.Asked()
	noted.Until = r.g.c.Now
	if result == wait.Interrupted {
		noted.Checks = r.Checks
	}
	noted.Stored = !r.StoredAt.IsZero()
	noted.Succeeded = result == wait.Verified
	if kickRuns && !a.stillEncoded && a.timeout > t.Lag {
		t.Attempts = append(t.Attempts, noted)
	}
	if state, err := os.ReadFile(r.StateFile); err == nil {
		t.Printed(string(state))
	}
	return result
}

func (r *drawnRotation) runCommands(timeout time.Duration) wait.Result {
	result := r.Run(time.Minute, func(ctx context.Context, s *session.Session, options wait.Options) error {
		options.Expected = nil
		options.Unrelated = []revocation.Pattern{must.Value(revocation.ParsePattern("configmap/*"))}
		_, err := wait.Prepare(ctx, s, scan.Query{In: connection.Namespaces{Names: r.Namespaces}}, options)
		return err
	})
	if result != wait.Verified {
		return result
	}
	if r.StoredAt.IsZero() { // Storing the same value again changes nothing.
		r.store()
	}
	return r.WaitForSource(timeout)
}

// changeNeighbours makes the writes that must not block a rotation: new content in each unrelated ConfigMap, and new metadata on another
// Secret, by the owner of its content.
func (r *drawnRotation) changeNeighbours() {
	for _, name := range r.CopiesOf(simulator.Config) {
		if r.isUnrelated(name) {
			r.g.writeCleanly(name, func(data map[string]string) { maps.Copy(data, r.g.newContent("a")) })
		}
	}
	if name := r.CopiesOf(simulator.Mail)[0]; name != r.plan.secondPlace {
		r.g.c.Annotate(name, true)
	}
}

// isUnrelated reports whether --unrelated 'configmap/*' is true of a source.
func (r *drawnRotation) isUnrelated(name sourceref.Source) bool {
	return name.Kind == v1alpha1.ConfigMap && name != r.plan.secondPlace
}
