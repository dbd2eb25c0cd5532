package main

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// wideSize is a cluster of the phase wide. It has a namespace for each workload, and as many nodes as one workload has Pods.
type wideSize struct {
	resource            string
	workloads, podsEach int
}

const (
	daemonSets  = "daemonsets"
	deployments = "deployments"
)

var defaultWideSizes = []wideSize{{daemonSets, 12, 1000}, {daemonSets, 6, 5000}, {deployments, 60, 200}}

// The names of the copies have room for five digits.
var wideSizePattern = regexp.MustCompile(`^(daemonsets|deployments):([1-9]\d{0,4})x([1-9]\d{0,4})$`)

func parseWideSizes(list string) (sizes []wideSize, err error) {
	for text := range strings.SplitSeq(list, ",") {
		parts := wideSizePattern.FindStringSubmatch(text)
		if parts == nil {
			return nil, fmt.Errorf("%q is not like daemonsets:12x1000 or deployments:60x200, with numbers from 1 to 99999", text)
		}
		workloads, _ := strconv.Atoi(parts[2])
		podsEach, _ := strconv.Atoi(parts[3])
		sizes = append(sizes, wideSize{parts[1], workloads, podsEach})
	}
	return sizes, nil
}

func (s wideSize) String() string {
	return fmt.Sprintf("%s:%dx%d", s.resource, s.workloads, s.podsEach)
}

func (s wideSize) pods() int { return s.workloads * s.podsEach }

// keys names the workloads, and their Secrets.
func (s wideSize) keys() []client.ObjectKey {
	keys := make([]client.ObjectKey, s.workloads)
	for i := range keys {
		keys[i] = wideKey(i)
	}
	return keys
}

func wideKey(index int) client.ObjectKey {
	return client.ObjectKey{Namespace: namespaceOf(index), Name: "agent"}
}

func wideNode(index int) string { return fmt.Sprintf("host-%05d", index) }
