package source

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"hash/maphash"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/helm"
)

// Whoever may write a Secret can write a Helm release record, so every step of decoding it has a limit.
const (
	maxReleaseSize = 16 << 20
	maxHooks       = 1000
	maxObjects     = 5000
	// maxDocumentSize bounds a YAML document, whose parsed form can be a hundred times as large.
	maxDocumentSize = 256 << 10
)

// The errors of decoders quote their input. These two errors replace them.
var (
	errTooLarge  = errors.New("it exceeds KICK's limits of 16 MiB unpacked, 1000 hooks and 5000 objects")
	errMalformed = errors.New("it is not in Helm's format")
)

// storedRelease is the part of Helm's format that KICK reads. Its lists are arrays, because the decoder drops what does not fit.
//
// Source: helm.sh/helm/v4, pkg/release/v1 and pkg/storage/driver/util.go.
type storedRelease struct {
	Namespace string `json:"namespace"`
	Version   int    `json:"version"`
	Manifest  string `json:"manifest"`
	Info      struct {
		Status           string `json:"status"`
		Description      string `json:"description"`
		LastDeployed     string `json:"last_deployed"`
		RollbackRevision int    `json:"rollback_revision"`
	} `json:"info"`
	Hooks [maxHooks + 1]*storedHook `json:"hooks"`
}

type storedHook struct {
	Manifest string     `json:"manifest"`
	Events   [16]string `json:"events"`
	LastRun  struct {
		StartedAt string `json:"started_at"`
		Phase     string `json:"phase"`
	} `json:"last_run"`
}

// parseRelease turns the key "release" of a record into a helm.Record. The namespace is that of the record.
func parseRelease(encoded []byte, namespace string) (helm.Record, error) {
	release, err := decode(encoded)
	if err != nil {
		return helm.Record{}, err
	}
	reader := &manifestReader{namespace: cmp.Or(release.Namespace, namespace)}
	operation := release.operation()
	var hooks []helm.Hook
	for _, stored := range &release.Hooks {
		if stored != nil {
			hooks = append(hooks, reader.hook(stored, release.phaseOf(stored, operation)))
		}
	}
	record := helm.RecordOf(operation, hooks)
	record.DescribesFailure = failureDescription.MatchString(release.Info.Description)
	record.Templates = map[helm.Object]uint64{}
	for _, d := range reader.documents(release.Manifest) {
		if IsKind(v1alpha1.SourceKind(d.Kind)) {
			record.Sources = append(record.Sources, d.object())
		} else if len(d.Spec.Template) > 0 {
			record.Templates[d.object()] = maphash.Bytes(templateSeed, d.Spec.Template)
		}
	}
	if reader.read > maxObjects {
		return helm.Record{}, errTooLarge
	}
	return record, nil
}

var templateSeed = maphash.MakeSeed()

func decode(encoded []byte) (*storedRelease, error) {
	unzipped, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(encoded)))
	if err != nil {
		return nil, errMalformed
	}
	text, err := io.ReadAll(io.LimitReader(unzipped, maxReleaseSize+1))
	release := &storedRelease{}
	switch {
	case len(text) > maxReleaseSize:
		return nil, errTooLarge
	case err != nil, json.Unmarshal(text, release) != nil:
		return nil, errMalformed
	case release.Hooks[maxHooks] != nil:
		return nil, errTooLarge
	default:
		return release, nil
	}
}

// unlockedDescription begins what Flux's helm-controller says of a revision that was pending when the controller was killed.
const unlockedDescription = `Release unlocked from stale '`

// rollbackDescription matches what Helm or Flux says of a rollback that has ended. Only newer versions have a field for it.
var rollbackDescription = regexp.MustCompile(`^(Rollback to \d+$|Rollback "|Release "|` + unlockedDescription + `pending-rollback')`)

// failureDescription matches what Helm or Flux says of a revision that has failed, or that was interrupted.
var failureDescription = regexp.MustCompile(
	`^((Upgrade|Rollback|Release) "[^"]*" failed|Preparing upgrade$|Initial install underway$|` + unlockedDescription + `)`)

func (r *storedRelease) operation() helm.Operation {
	switch status := r.Info.Status; {
	case status == "uninstalling":
		return helm.Delete
	case status == "pending-upgrade":
		return helm.Upgrade
	case status == "pending-install", r.Version == 1:
		return helm.Install
	case status == "pending-rollback", r.Info.RollbackRevision > 0, rollbackDescription.MatchString(r.Info.Description):
		return helm.Rollback
	default:
		return helm.Upgrade
	}
}

// phaseOf returns the phase of a hook in this revision. A rollback copies the hooks of its target, with their last runs.
func (r *storedRelease) phaseOf(hook *storedHook, operation helm.Operation) string {
	started, _ := time.Parse(time.RFC3339Nano, hook.LastRun.StartedAt)
	deployed, _ := time.Parse(time.RFC3339Nano, r.Info.LastDeployed)
	if operation == helm.Rollback && started.Before(deployed) {
		return ""
	}
	return hook.LastRun.Phase
}

// document is the part of a manifest that KICK reads.
type document struct {
	Kind     string `json:"kind"`
	Metadata struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		podSpec
		Template json.RawMessage `json:"template"`
	} `json:"spec"`
}

type podSpec struct {
	InitContainers []container `json:"initContainers"`
	Containers     []container `json:"containers"`
}

type container struct {
	Command []string `json:"command"`
	Args    []string `json:"args"`
}

func (d *document) object() helm.Object {
	return helm.Object{Namespace: d.Metadata.Namespace, Kind: d.Kind, Name: d.Metadata.Name}
}

// commands returns the command lines of a Pod or Job.
func (d *document) commands() (lines []string) {
	var template struct {
		Spec podSpec `json:"spec"`
	}
	if json.Unmarshal(d.Spec.Template, &template) != nil {
		template.Spec = d.Spec.podSpec
	}
	for _, c := range slices.Concat(template.Spec.InitContainers, template.Spec.Containers) {
		lines = append(lines, strings.Join(slices.Concat(c.Command, c.Args), " "))
	}
	return lines
}

// manifestReader parses the manifests of one record.
type manifestReader struct {
	namespace string
	// read counts the documents. The reader stops once it exceeds maxObjects.
	read int
}

// contentBlock matches the content of a Secret or ConfigMap.
var contentBlock = regexp.MustCompile(`(?m)^(data|stringData|binaryData):.*(\n([ \t].*)?$)*`)

// documents leaves out what it cannot parse, and what is too large even without content, as a CustomResourceDefinition may be.
func (r *manifestReader) documents(manifest string) (documents []document) {
	for text := range strings.SplitSeq(manifest, "\n---") {
		r.read++
		if r.read > maxObjects {
			break
		}
		if len(text) > maxDocumentSize {
			text = contentBlock.ReplaceAllString(text, "")
		}
		var d document
		if len(text) <= maxDocumentSize && yaml.Unmarshal([]byte(text), &d) == nil {
			d.Metadata.Namespace = cmp.Or(d.Metadata.Namespace, r.namespace)
			documents = append(documents, d)
		}
	}
	return documents
}

// hook reads the manifest of a hook that has begun. An ExternalSecret, a SealedSecret and similar kinds stand for the Secret with the same
// name.
func (r *manifestReader) hook(stored *storedHook, phase string) helm.Hook {
	hook := helm.Hook{Events: stored.Events[:], Phase: phase}
	if phase == "" {
		return hook
	}
	for _, d := range r.documents(stored.Manifest) {
		hook.Kind = d.Kind
		if strings.HasSuffix(d.Kind, string(v1alpha1.Secret)) {
			d.Kind = string(v1alpha1.Secret)
		}
		if IsKind(v1alpha1.SourceKind(d.Kind)) {
			hook.Sources = append(hook.Sources, d.object())
		}
		hook.Commands = append(hook.Commands, d.commands()...)
	}
	return hook
}
