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
	if !found || name == "" || strings.Contains(name, "/") {
		return workload.Key{}, fmt.Errorf("%q names no workload: write KIND/NAME, such as deployment/web", strings.Join(arguments, " "))
	}
	plain, _, _ := strings.Cut(kind, ".")
	known, ok := workload.KindNamed(plain)
	if !ok {
		return workload.Key{}, fmt.Errorf("%q is not a kind that KICK restarts: write deployment, statefulset or daemonset", kind)
	}
	return workload.Key{Namespace: namespace, Kind: known, Name: name}, nil
}

// shown formats a workload as kind/name, which the commands also accept.
func shown(kind v1alpha1.WorkloadKind, name string) string {
	return strings.ToLower(string(kind)) + "/" + name
}
