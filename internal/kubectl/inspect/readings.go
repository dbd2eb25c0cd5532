package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/webhooks/registration"
)

// ErrNoAnswer means that KICK was asked and may answer later.
var ErrNoAnswer = errors.New("KICK does not answer")

// Readings says how far KICK has read the sources of a workload, and whether KICK runs. It asks KICK if the user may not look.
func (i *Inspector) Readings(ctx context.Context, target *workload.Workload) (readings []facts.Reading, runs bool, err error) {
	if i.ledger != nil && i.installed != nil {
		scopes := Scopes(i.cluster, i.installed)
		scopes.Records, scopes.Sources = i.ledger, i.sources.Of(ctx, target.Key.Namespace, target.References())
		readings, err = scopes.Readings(ctx, target)
		if !apierrors.IsForbidden(err) && len(UnseenPolicies(scopes)) == 0 { // An unseen policy may follow further sources.
			return readings, i.installed.Runs(), err
		}
	}
	readings, err = AskForReadings(ctx, i.cluster.Client, target)
	return readings, err == nil, err
}

// AskForReadings asks KICK's webhook, in a dry run of the workload's request.
func AskForReadings(ctx context.Context, writer client.Writer, target *workload.Workload) ([]facts.Reading, error) {
	return ask(ctx, writer, target, "")
}

// AskAbout asks KICK's webhook for the reading of one source, with its record. It returns nil if KICK does not follow the source for
// this workload.
func AskAbout(ctx context.Context, writer client.Writer, target *workload.Workload, source deps.Source) (*facts.Reading, error) {
	readings, err := ask(ctx, writer, target, source.Entry())
	for _, reading := range readings {
		if reading.Source == source && !reading.Unreadable {
			return &reading, nil
		}
	}
	return nil, err
}

func ask(ctx context.Context, writer client.Writer, target *workload.Workload, named string) (readings []facts.Reading, err error) {
	question := connection.NewRequest(target)
	question.Annotations = map[string]string{registration.SourcesAnnotation: named}
	text, err := json.Marshal(question)
	if err != nil {
		return nil, fmt.Errorf("encode the question about the sources: %w", err)
	}
	err = writer.Patch(ctx, question, client.RawPatch(types.ApplyPatchType, text),
		client.DryRunAll, client.FieldOwner("kubectl-kick"), client.ForceOwnership)
	answer := question.Annotations[registration.SourcesAnnotation]
	switch {
	case apierrors.IsInternalError(err):
		return nil, fmt.Errorf("%w: %w", ErrNoAnswer, err)
	case err != nil:
		return nil, fmt.Errorf("ask KICK for its last read of the Secrets and ConfigMaps: %w", err)
	case answer == named:
		return nil, fmt.Errorf("KICK does not watch namespace %s, or its webhook %s is missing; run `kubectl kick doctor`",
			target.Key.Namespace, registration.Sources)
	}
	if err := json.Unmarshal([]byte(answer), &readings); err != nil {
		return nil, fmt.Errorf("decode KICK's answer about the sources: %w", err)
	}
	return readings, nil
}
