package kubectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/crdschema"
	"github.com/kick-dev/kick/internal/kubectl/userfile"
)

// policyFiles are the files and folders that -f names.
type policyFiles struct {
	names     []string
	recursive bool
	// warnings are about the workloads among the files. read sets them.
	warnings []string
}

func (f *policyFiles) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVarP(&f.names, "filename", "f", nil, "File or folder with policies, or - for standard input; may be repeated")
	cmd.Flags().BoolVarP(&f.recursive, "recursive", "R", false, "Also read subfolders")
}

// read reads and validates every policy in the files. It reports the errors of all policies together.
func (f *policyFiles) read(ctx context.Context, in io.Reader) ([]v1alpha1.Policy, error) {
	files, err := f.list()
	if err != nil {
		return nil, err
	}
	var policies []v1alpha1.Policy
	var errs []error
	for _, file := range files {
		objects, err := readObjects(in, file)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", file, err))
		}
		for _, object := range objects {
			f.warnOfManifestConflict(object)
			switch parsed, err := parsePolicy(ctx, object); {
			case err != nil:
				errs = append(errs, fmt.Errorf("%s: %w", file, err))
			case parsed != nil:
				policies = append(policies, parsed)
			}
		}
	}
	if len(policies) > 0 || len(errs) > 0 {
		return policies, errors.Join(errs...)
	}
	hint := ""
	if !f.recursive && !slices.Equal(files, f.names) {
		hint = "; add -R to also read subfolders"
	}
	return nil, fmt.Errorf("no KickPolicy in %s%s", strings.Join(f.names, ", "), hint)
}

// warnOfManifestConflict warns if an object is a workload whose manifest conflicts with the restartedAt annotation. With some tools, the
// object in the cluster does not show the conflict.
func (f *policyFiles) warnOfManifestConflict(object *unstructured.Unstructured) {
	manifest, err := object.MarshalJSON()
	if err != nil || !workload.Known(v1alpha1.WorkloadKind(object.GetKind())) {
		return
	}
	if conflict := gitops.ConflictIn(manifest); conflict.Cause != "" {
		name := textutil.ObjectName(object.GetKind(), object.GetName())
		f.warnings = append(f.warnings, fmt.Sprintf("%s in the files: %s", name, conflict))
	}
}

// list replaces each folder by its YAML and JSON files.
func (f *policyFiles) list() ([]string, error) {
	var files []string
	for _, name := range f.names {
		if info, err := os.Stat(name); name == "-" || err != nil || !info.IsDir() {
			files = append(files, name) // Opening it reports the error.
			continue
		}
		err := fs.WalkDir(os.DirFS(name), ".", func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && path != "." && !f.recursive:
				return fs.SkipDir
			case !entry.IsDir() && slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(path)):
				files = append(files, filepath.Join(name, path))
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("read the folder %s: %w", name, err)
		}
	}
	return files, nil
}

// readObjects reads the objects of a file, also those in a list as kubectl get writes it.
func readObjects(in io.Reader, file string) (objects []*unstructured.Unstructured, err error) {
	var content []byte
	if file == "-" {
		content, err = userfile.ReadAll(in)
	} else {
		content, err = userfile.Read(file)
	}
	if err != nil {
		return nil, cmp.Or(errors.Unwrap(err), err) // The caller names the file.
	}
	values, err := crdschema.Decode(content)
	for _, value := range values {
		objects = append(objects, objectsOf(value)...)
	}
	return objects, err
}

func objectsOf(content any) []*unstructured.Unstructured {
	object, _ := content.(map[string]any)
	items, isList := object["items"].([]any)
	if !isList {
		return []*unstructured.Unstructured{{Object: object}}
	}
	var objects []*unstructured.Unstructured
	for _, item := range items {
		objects = append(objects, objectsOf(item)...)
	}
	return objects
}

// parsePolicy validates an object of KICK's API group as the API server and the webhook would. It returns nil for an object that is not a
// policy.
func parsePolicy(ctx context.Context, object *unstructured.Unstructured) (v1alpha1.Policy, error) {
	kind := object.GetKind()
	version := object.GetAPIVersion()
	checker, err := crdschema.Of(kind)
	switch group, _, _ := strings.Cut(version, "/"); {
	case err != nil && !strings.EqualFold(group, v1alpha1.GroupVersion.Group):
		return nil, nil
	case err != nil:
		return nil, err
	case version != v1alpha1.GroupVersion.String():
		return nil, fmt.Errorf("no matches for kind %q in version %q: write apiVersion: %s", kind, version, v1alpha1.GroupVersion)
	}
	unknown := checker.Prune(object.Object)
	errs := checker.Check(ctx, object.Object)
	// Inside a value of the wrong type, such as a list without its dashes, every field looks unknown.
	hasTypeError := slices.ContainsFunc(errs, func(fieldErr *field.Error) bool { return fieldErr.Type == field.ErrorTypeTypeInvalid })
	if len(unknown) > 0 && !hasTypeError {
		for i, path := range unknown {
			unknown[i] = "\n  " + path + ": " + checker.UnknownFieldHint(path)
		}
		return nil, fmt.Errorf("%s %q has unknown fields:%s", kind, object.GetName(), strings.Join(unknown, ""))
	}
	switch kind {
	case v1alpha1.KindPolicy:
		return decodePolicy(object, &v1alpha1.KickPolicy{}, errs)
	case v1alpha1.KindClusterPolicy:
		object.SetNamespace("") // The API server drops it too.
		return decodePolicy(object, &v1alpha1.ClusterKickPolicy{}, errs)
	default:
		return nil, invalidObject(kind, object.GetName(), errs)
	}
}

// decodePolicy adds the errors that the webhook would report to the errors of the schema. A field that both reject is reported once.
func decodePolicy(object *unstructured.Unstructured, parsed v1alpha1.Policy, schemaErrs field.ErrorList) (v1alpha1.Policy, error) {
	encoded, err := json.Marshal(object.Object)
	if err == nil {
		err = json.Unmarshal(encoded, parsed) // The API server's decoder names the field, in the same words with every Go.
	}
	switch {
	case err != nil && len(schemaErrs) > 0:
		return nil, invalidObject(object.GetKind(), object.GetName(), schemaErrs)
	case err != nil:
		return nil, fmt.Errorf("%s %q: %w", object.GetKind(), object.GetName(), err)
	}
	_, parseErrs := policy.Parse(parsed)
	more := slices.DeleteFunc(parseErrs, func(fieldErr *field.Error) bool {
		return slices.ContainsFunc(schemaErrs, func(known *field.Error) bool { return strings.HasPrefix(fieldErr.Field, known.Field) })
	})
	return parsed, errors.Join(invalidObject(object.GetKind(), object.GetName(), schemaErrs),
		invalidObject(object.GetKind(), object.GetName(), more))
}

func invalidObject(kind, name string, errs field.ErrorList) error {
	if len(errs) == 0 {
		return nil
	}
	return apierrors.NewInvalid(v1alpha1.GroupVersion.WithKind(kind).GroupKind(), name, policy.TruncateErrors(errs))
}
