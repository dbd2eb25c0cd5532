package sourceref

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// ExtraSources (Annotation): declares [sources](selecting.md) that the Pod template does not refer to, such as `secret/license,
// configmap/flags`.
// On: Workload or its Pod template.
// Set by: You.
const ExtraSources = "kick.dev/extra-sources"

// MaxAnnotationEntries is how many entries of one annotation count.
const MaxAnnotationEntries = 500

// Origin says where a workload refers to a source.
type Origin int

// The origins.
const (
	// Template: only the Pod template names the source.
	Template Origin = iota
	// Declared: ExtraSources names it.
	Declared
	// OtherTool: only the annotation of another tool names it.
	OtherTool
)

// WithAnnotated adds sources that an annotation names to sorted references. Such a source is optional and read as a whole. The annotation
// of another tool leaves a reference as it is, because Reloader's lists usually choose among the sources of the template.
func WithAnnotated(references []Reference, origin Origin, sources ...Source) []Reference {
	if len(sources) == 0 {
		return references
	}
	var named []Reference
	for _, source := range sources {
		if _, known := slices.BinarySearchFunc(references, source, Reference.Compare); origin == Declared || !known {
			reference := newReference(source, Reader{Channel: Unspecified}, true)
			reference.Origin = origin
			named = append(named, reference)
		}
	}
	return Merge(append(named, references...))
}

// DeclaredSources returns the sources that the annotations of a workload or Pod template declare. It skips the entries that
// DeclarationProblems reports.
func DeclaredSources(annotations map[string]string) []Source {
	sources, _ := parseDeclarations(annotations[ExtraSources])
	return sources
}

// AnnotationEntry is the source as ExtraSources names it.
func (s Source) AnnotationEntry() string { return textutil.ObjectName(s.Kind, s.Name) }

// kindAliases are the words for kinds that kubectl accepts.
var kindAliases = map[string]v1alpha1.SourceKind{
	"secret": v1alpha1.Secret, "secrets": v1alpha1.Secret,
	"configmap": v1alpha1.ConfigMap, "configmaps": v1alpha1.ConfigMap, "cm": v1alpha1.ConfigMap,
}

// ParseKind finds the kind of a source by a name that kubectl accepts, in any letter case. It is empty for any other word.
func ParseKind(word string) v1alpha1.SourceKind { return kindAliases[strings.ToLower(word)] }

func parseDeclarations(list string) (sources []Source, problems []string) {
	if list == "" {
		return nil, nil
	}
	list = strings.NewReplacer(" / ", "/", " /", "/", "/ ", "/").Replace(strings.Join(strings.Fields(list), " "))
	entries := strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
	if len(entries) > MaxAnnotationEntries {
		entries = entries[:MaxAnnotationEntries]
		problems = []string{fmt.Sprintf("only the first %d entries are used", MaxAnnotationEntries)}
	}
	for _, entry := range entries {
		if source, problem := ParseEntry(entry); problem != "" {
			problems = append(problems, Quoted(entry)+" "+problem)
		} else {
			sources = append(sources, source)
		}
	}
	return sources, problems
}

// ParseEntry reads a source as kubectl names it, such as secret/db. The problem says what is wrong and what to write, and is empty for a
// valid entry.
func ParseEntry(entry string) (source Source, problem string) {
	parts := strings.Split(entry, "/")
	kind := ParseKind(parts[0])
	name := parts[len(parts)-1]
	valid := len(validation.IsDNS1123Subdomain(name)) == 0
	example := "NAME"
	if valid {
		example = name
	}
	hint := fmt.Sprintf("write secret/%s or configmap/%s", example, example)
	switch {
	case len(parts) == 1:
		return source, "has no kind; " + hint
	case len(parts) > 2:
		return source, "has a namespace, which is not allowed here; " + hint
	case kind == "":
		return source, "does not start with a supported kind; " + hint + ", without a namespace"
	case !valid:
		return source, "has an invalid name; write the exact name, in lower case and without a pattern"
	default:
		return Source{Kind: kind, Name: name}, ""
	}
}

// DeclarationProblems says what is wrong with the declarations among the annotations of a workload and of its Pod template, and what to
// write.
func DeclarationProblems(workload, podTemplate map[string]string) []string {
	return append(problemsIn(workload, ""), problemsIn(podTemplate, " on the Pod template")...)
}

func problemsIn(annotations map[string]string, where string) (problems []string) {
	for key := range annotations {
		if key != ExtraSources && ResemblesExtraSources(key) {
			problems = append(problems, key+where+": KICK does not read this annotation; write "+ExtraSources)
		}
	}
	slices.Sort(problems)
	_, entries := parseDeclarations(annotations[ExtraSources])
	for i := range entries {
		entries[i] = ExtraSources + where + ": " + entries[i]
	}
	return append(entries, problems...)
}

// ResemblesExtraSources reports whether the key of an annotation is ExtraSources or resembles it. No other annotation of KICK has one of
// these words.
func ResemblesExtraSources(key string) bool {
	prefix, name, prefixed := strings.Cut(strings.ToLower(key), "/")
	if !prefixed {
		return prefix == "extra-sources"
	}
	kickPrefix := prefix == "kick" || strings.HasPrefix(prefix, "kick.")
	similarName := strings.Contains(name, "extra") || strings.Contains(name, "sources")
	return kickPrefix && similarName
}

// Quoted truncates and quotes a part of an annotation for a message.
func Quoted(text string) string {
	const maxLength = 120
	return strconv.Quote(textutil.Truncate(text, maxLength))
}
