package kubectl

import (
	"fmt"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// parseWorkload reads KIND/NAME or KIND NAME.
func parseWorkload(namespace string, arguments []string) (workload.Key, error) {
	text := strings.Join(arguments, "/")
	kind, name, found := strings.Cut(text, "/")
	plain, _, _ := strings.Cut(kind, ".")
	known, ok := workload.KindNamed(plain)
	switch {
	case ok && name == "":
		return workload.Key{}, fmt.Errorf("%q lacks the name of the workload: write %s/NAME", text, kind)
	case len(arguments) > 1 && strings.Contains(arguments[0], "/"):
		return workload.Key{}, fmt.Errorf("%q is one argument too many: name a single workload", arguments[1])
	case !found || name == "" || strings.Contains(name, "/"):
		return workload.Key{}, fmt.Errorf("%q names no workload: write KIND/NAME, such as deployment/web", strings.Join(arguments, " "))
	case !ok:
		return workload.Key{}, fmt.Errorf("%q is not a kind that KICK restarts: write deployment, statefulset or daemonset", kind)
	}
	return workload.Key{Namespace: namespace, Kind: known, Name: name}, nil
}

// shown formats a workload as kind/name, which the commands also accept.
func shown(kind v1alpha1.WorkloadKind, name string) string {
	return strings.ToLower(string(kind)) + "/" + name
}
