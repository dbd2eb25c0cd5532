//go:build cluster

package integration

import (
	"context"
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// nodeLabel marks the Nodes of one spec.
const nodeLabel = "story"

// ranges counts the ranges given to Nodes.
var ranges int

// podRange returns a Pod CIDR that the testbed's own Nodes do not use.
func podRange() string {
	ranges++
	return fmt.Sprintf("10.%d.0.0/16", 150+ranges%50)
}

// nodes adds Nodes for one spec.
func nodes(ctx context.Context, group string, count int) []*corev1.Node {
	GinkgoHelper()
	var added []*corev1.Node
	for i := range count {
		added = append(added, addNode(ctx, group, i, 1000))
	}
	for _, node := range added {
		Eventually(func(g Gomega) {
			refresh(ctx, node)
			g.Expect(node.Spec.Taints).To(BeEmpty())
			g.Expect(node.Status.Conditions).To(ContainElement(And(
				HaveField("Type", corev1.NodeReady), HaveField("Status", corev1.ConditionTrue))))
		}).WithContext(ctx).Should(Succeed())
	}
	return added
}

// addNode adds one Node to a group, and does not wait until it is ready.
func addNode(ctx context.Context, group string, index int, maxPods int64) *corev1.Node {
	GinkgoHelper()
	capacity := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse("1k"), corev1.ResourceMemory: resource.MustParse("1Ti"),
		corev1.ResourcePods: *resource.NewQuantity(maxPods, resource.DecimalSI),
	}
	cidr := podRange()
	node := &corev1.Node{
		Name: fmt.Sprintf("%s-%d", group, index), Labels: map[string]string{nodeLabel: group},
		Spec:   corev1.NodeSpec{PodCIDR: cidr, PodCIDRs: []string{cidr}},
		Status: corev1.NodeStatus{Capacity: capacity, Allocatable: capacity},
	}
	create(ctx, node)
	DeferCleanup(func(ctx context.Context) { Expect(client.IgnoreNotFound(k8s.Delete(ctx, node))).To(Succeed()) })
	return node
}
