package simulator

import (
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/internal/must"
)

// compactAfter is how long the API server keeps the earlier versions of an object.
const compactAfter = 5 * time.Minute

// sourceVersion is one write of a source.
type sourceVersion struct {
	name   sourceref.Source
	object client.Object
	at     time.Time
	// previous is the resourceVersion before the write, empty for a creation.
	previous string
}

// ListAtVersion answers a list of one source at an exact resourceVersion.
func (c *Cluster) ListAtVersion(list client.ObjectList, options *client.ListOptions) error {
	name, _ := options.FieldSelector.RequiresExactMatch(metav1.ObjectNameField)
	at := AddressIn(KindOf(list), client.ObjectKey{Namespace: options.Namespace, Name: name})
	revision := must.Value(strconv.Atoi(options.Raw.ResourceVersion))
	next := c.sourceVersions[strconv.Itoa(revision+1)] // KICK only asks for the moment before a write.
	if sourceAddress(next.name) != at {
		panic("the simulator cannot list " + name + " at the version " + options.Raw.ResourceVersion)
	}
	if c.Now.Sub(next.at) > compactAfter {
		return apierrors.NewResourceExpired("too old resource version")
	}
	previous, existed := c.sourceVersions[next.previous]
	if !existed {
		return nil
	}
	return meta.SetList(list, []runtime.Object{previous.object.DeepCopyObject()})
}
