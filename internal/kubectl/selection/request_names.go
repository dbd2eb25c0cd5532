package selection

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// withoutRequestNames turns the names of KickRequests, such as deployment-web or kickrequest/deployment-web, into KIND/NAME.
func withoutRequestNames(arguments []string) (converted []string) {
	prefix := ""
	if len(arguments) > 1 && isRequestKind(arguments[0]) {
		prefix = arguments[0] + "/"
		arguments = arguments[1:]
	}
	for _, argument := range arguments {
		converted = append(converted, cmp.Or(workloadOfRequest(prefix+argument), prefix+argument))
	}
	if len(converted) > 0 && !strings.Contains(converted[0], "/") { // In KIND NAME, the name is that of a workload.
		return arguments
	}
	return converted
}

func isRequestKind(word string) bool {
	kind, _, _ := strings.Cut(strings.ToLower(word), ".")
	return !strings.Contains(word, "/") && slices.Contains([]string{"kickrequest", "kickrequests", "kr"}, kind)
}

// workloadOfRequest is empty if the argument names no KickRequest.
func workloadOfRequest(argument string) string {
	if kind, name, found := strings.Cut(argument, "/"); found && isRequestKind(kind) {
		argument = name
	}
	for _, kind := range workload.Kinds() {
		if name, found := strings.CutPrefix(argument, request.Name(kind, "")); found {
			return textutil.ObjectName(kind, name)
		}
	}
	return ""
}
