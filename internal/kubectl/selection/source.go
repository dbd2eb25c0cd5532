package selection

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

// podKind names a Pod among the kinds that wait and explain take besides workloads.
const podKind = "Pod"

// SourceOrPodKind returns the kind at the start of an argument, if that is the kind of a source or a Pod. It is empty for any other kind.
func SourceOrPodKind(argument string) string {
	word, _, _ := strings.Cut(strings.ToLower(argument), "/")
	switch word, _, _ = strings.Cut(word, "."); word {
	case "pod", "pods", "po":
		return podKind
	case "secretproviderclass", "secretproviderclasses", "spc":
		return string(v1alpha1.SecretProviderClass)
	default:
		return string(sourceref.ParseKind(word))
	}
}

// NamesSourceOrPod reports whether the arguments name a source or a Pod. In KIND NAME, a name may look like a kind.
func NamesSourceOrPod(arguments []string) bool {
	if len(arguments) > 0 && !strings.Contains(arguments[0], "/") {
		arguments = arguments[:1]
	}
	return slices.ContainsFunc(arguments, func(argument string) bool { return SourceOrPodKind(argument) != "" })
}

// ParseQuery reads KIND/NAME or KIND NAME of one source or Pod.
func ParseQuery(command string, arguments []string) (query scan.Query, err error) {
	kind := SourceOrPodKind(arguments[0])
	_, name, _ := strings.Cut(strings.Join(arguments, "/"), "/")
	entry := strings.ToLower(kind)
	switch kindOnly := !strings.Contains(arguments[0], "/"); {
	case len(arguments) > 2, len(arguments) == 2 && !kindOnly:
		return query, fmt.Errorf("a Secret, ConfigMap or Pod must be the only argument: run %s once for each", command)
	case kind == string(v1alpha1.SecretProviderClass):
		return query, fmt.Errorf("KICK checks CSI volumes per workload: run kubectl kick %s KIND/NAME for each workload", command)
	case name == "":
		return query, fmt.Errorf("%q has no name: write %s/NAME", arguments[0], entry)
	case len(validation.IsDNS1123Subdomain(name)) > 0:
		return query, fmt.Errorf("%s is not a valid name: write %s/NAME with the exact name and -n NAMESPACE",
			sourceref.Quoted(name), entry)
	case kind == podKind:
		return scan.Query{Pod: name}, nil
	default:
		return scan.Query{Source: sourceref.Source{Kind: v1alpha1.SourceKind(kind), Name: name}}, nil
	}
}

// CheckExists fails if the scan did not find the source or Pod, whose name is then probably misspelt.
func CheckExists(query scan.Query, report *scan.Report) error {
	switch {
	case query.Pod != "" && report.Pods == 0:
		return fmt.Errorf("pod/%s was not found in %s, or has finished", query.Pod, query.In.Any())
	case query.Pod != "", len(report.ForbiddenReads) > 0:
		return nil
	}
	missingIn := slices.Clone(query.In.Names) // A namespace that the user has listed is expected to have a copy.
	found := false
	for _, source := range report.Sources {
		if !source.Missing {
			found = true
			missingIn = slices.DeleteFunc(missingIn, func(namespace string) bool { return namespace == source.Namespace })
		}
	}
	if found && len(missingIn) == 0 {
		return nil
	}
	if found {
		where := connection.Namespaces{Names: missingIn}
		return fmt.Errorf("%s was not found in %s: check the list of namespaces", query.Source.DisplayName(), where)
	}
	var owners []string
	for _, source := range report.Sources {
		for _, consumer := range source.Consumers {
			owners = append(owners, consumer.Owner)
		}
	}
	if len(owners) > 0 {
		return fmt.Errorf("%s was not found in %s, but is used by %s",
			query.Source.DisplayName(), query.In.Any(), textutil.JoinShort(owners))
	}
	return fmt.Errorf("%s was not found in %s: check the name and the namespace", query.Source.DisplayName(), query.In.Any())
}

// InvalidKeyMessage says why --key is invalid for one copy of a source. It is empty if the keys are valid.
func InvalidKeyMessage(source *scan.Source) string {
	name := source.Entry() + " in namespace " + source.Namespace
	switch source.Facts.Rotation.State {
	case sourcerecord.NoSuchKey:
		return name + " does not have " + KeyList(source.Facts.Rotation.Keys) + ": check --key and the namespaces"
	case sourcerecord.KeysNotRecorded:
		return name + " has too many keys for KICK to record them one by one: remove --key"
	default:
		return ""
	}
}

// KeyList formats keys of a source for a message.
func KeyList(keys []string) string {
	if len(keys) == 1 {
		return "the key " + keys[0]
	}
	return "the keys " + textutil.JoinShort(keys)
}
