package inspect

import (
	"slices"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// noteMounts says for each SecretProviderClass what the statuses of the Pods show.
func noteMounts(target *workload.Workload, gathered *assess.Facts, states map[sourceref.Source]explain.SourceState, podsForbidden bool) {
	for _, class := range target.SecretProviderClasses() {
		if !slices.ContainsFunc(gathered.Mounts, func(mount csi.Result) bool { return mount.Class.Source == class.Source }) {
			gathered.References = append(slices.Clip(gathered.References), class)
			states[class.Source] = explain.SourceState{
				Status: explain.NotCovered, Detail: "no policy with discovery.secretsStoreCSI: Follow covers it",
			}
		}
	}
	for _, mount := range gathered.Mounts {
		state := explain.SourceState{Status: explain.Followed, Detail: "no Pod's files have changed since its containers started"}
		switch {
		case len(mount.Stale) > 0:
			state.Detail = "the mounted files have changed in " + textutil.JoinShort(mount.Stale)
		case mount.Unverifiable != "":
			state = explain.SourceState{Status: explain.Forbidden, Detail: "KICK cannot check for a rotation: " + mount.Unverifiable}
		case mount.Mismatch != "":
			state.Detail = "Pods may have old content: " + mount.Mismatch
		case podsForbidden:
			state = explain.SourceState{Status: explain.Forbidden, Detail: "you cannot list the Pods, which show its rotations"}
		}
		states[mount.Class.Source] = state
	}
}
