package simulator

import (
	"strconv"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// podPages serves lists of Pods in pages.
type podPages struct {
	// rests holds the Pods that each continue token stands for, as they were at the first page.
	rests map[string][]corev1.Pod
	// Expired is true while the API server refuses every token.
	Expired bool
	// Served counts the pages, and Largest is the most Pods that one had.
	Served, Largest int
	// WideLists counts the lists that need more than one page.
	WideLists int
}

// cut turns a whole list into the wanted page.
func (p *podPages) cut(list *corev1.PodList, wanted *client.ListOptions) error {
	if wanted.Continue != "" {
		list.Items = p.rests[wanted.Continue]
		delete(p.rests, wanted.Continue)
		if p.Expired {
			list.Items = nil
			return apierrors.NewResourceExpired("the continue token is too old")
		}
	}
	p.Served++
	if limit := int(wanted.Limit); limit > 0 && len(list.Items) > limit {
		if p.rests == nil {
			p.rests = map[string][]corev1.Pod{}
		}
		if wanted.Continue == "" {
			p.WideLists++
		}
		list.Continue = strconv.Itoa(p.Served)
		p.rests[list.Continue] = list.Items[limit:]
		list.Items = list.Items[:limit]
	}
	p.Largest = max(p.Largest, len(list.Items))
	return nil
}
