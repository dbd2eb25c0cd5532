// Package csi reads the statuses of the Secrets Store CSI driver. It digests their versions at once, and never keeps them.
package csi

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/cluster/intern"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

var (
	api      = schema.GroupVersion{Group: "secrets-store.csi.x-k8s.io", Version: "v1"}
	resource = api.WithResource("secretproviderclasspodstatuses")
	// seed keys the digests of versions. They never leave this process.
	seed = maphash.MakeSeed()
)

// Cache watches the statuses for the manager. Its functions have to be set before the watcher starts.
type Cache struct {
	// Wanted reports whether some policy follows the driver.
	Wanted func(context.Context) (bool, error)
	// OnChange is called when Pods of a class have to be checked again. Empty names stand for all namespaces and classes.
	OnChange func(ctx context.Context, namespace, class string)
	// OnAvailabilityChange is called when the Availability has changed.
	OnAvailabilityChange func(context.Context)

	watch *dynamiccache.Watch
}

// NewCache returns a cache that sends no request until Wanted returns true. Nil namespaces stand for all. Now is the API server's time.
func NewCache(watcher *dynamiccache.Watcher, namespaces []string, now func() time.Time) *Cache {
	c := &Cache{}
	c.watch = watcher.Add(dynamiccache.Kind{
		Resource: resource, Namespaces: namespaces, OnChange: c.handleChange,
		Transform: func(object *unstructured.Unstructured) any {
			before, _ := c.watch.Get(object.GetNamespace(), object.GetName()).(*csi.Status)
			return new(statusOf(before, object, now()))
		},
		Wanted: func(ctx context.Context) (bool, error) { return c.Wanted(ctx) },
		OnAvailabilityChange: func(ctx context.Context) {
			c.OnChange(ctx, "", "")
			c.OnAvailabilityChange(ctx)
		},
	})
	return c
}

// handleChange passes on rotations. The other writes happen when Pods are created or deleted, and the status of their workload shows that.
func (c *Cache) handleChange(ctx context.Context, before, after any) {
	old, _ := before.(*csi.Status)
	next, exists := after.(*csi.Status)
	if !exists || next.RotatedAt.IsZero() {
		return
	}
	if old == nil || old.Versions != next.Versions || old.Pod != next.Pod {
		c.OnChange(ctx, next.Namespace, next.Class)
	}
}

// Availability says whether the statuses can be read in a namespace. It waits for the first list.
func (c *Cache) Availability(ctx context.Context, namespace string) dynamiccache.Availability {
	return c.watch.WaitForSync(ctx, namespace)
}

// In returns the statuses of a namespace.
func (c *Cache) In(ctx context.Context, namespace string) (csi.Report, error) {
	report := csi.Report{Watched: true}
	if availability := c.watch.WaitForSync(ctx, namespace); availability.State != dynamiccache.Readable {
		report.Unavailable = availability.Message
		return report, nil
	}
	for _, status := range c.watch.In(namespace) {
		report.Statuses = append(report.Statuses, *status.(*csi.Status))
	}
	return report, nil
}

// Reader lists the statuses with the permissions of a user.
type Reader struct {
	Client client.Reader
	// Now is the API server's time.
	Now func() time.Time
}

// In returns the statuses of a namespace.
func (r Reader) In(ctx context.Context, namespace string) (report csi.Report, err error) {
	var list unstructured.UnstructuredList
	list.SetGroupVersionKind(api.WithKind("SecretProviderClassPodStatusList"))
	switch err := r.Client.List(ctx, &list, client.InNamespace(namespace)); {
	case apierrors.IsForbidden(err):
		report.Unavailable = fmt.Sprintf("you do not have permission to list %s", resource.GroupResource())
	case meta.IsNoMatchError(err), apierrors.IsNotFound(err):
		report.Unavailable = fmt.Sprintf("the API server does not serve %s", resource.GroupResource())
	case err != nil:
		return report, fmt.Errorf("list %s: %w", resource.GroupResource(), err)
	}
	for i := range list.Items {
		report.Statuses = append(report.Statuses, statusOf(nil, &list.Items[i], r.Now()))
	}
	return report, nil
}

// statusOf extracts the status from an object. A malformed object belongs to no Pod, or has no versions.
func statusOf(before *csi.Status, object *unstructured.Unstructured, now time.Time) csi.Status {
	class, _, _ := unstructured.NestedString(object.Object, "status", "secretProviderClassName")
	status := csi.Status{
		Namespace: intern.String(object.GetNamespace()), Class: intern.String(class),
		UID: object.GetUID(), Generation: object.GetGeneration(), CreatedAt: object.GetCreationTimestamp().Time,
	}
	for _, owner := range object.GetOwnerReferences() {
		if owner.Kind == "Pod" {
			status.Pod = owner.UID
		}
	}
	entries, _, _ := unstructured.NestedSlice(object.Object, "status", "objects")
	status.Unversioned = len(entries) == 0
	for _, entry := range entries {
		fields, _ := entry.(map[string]any)
		id, _ := fields["id"].(string)
		if version, _ := fields["version"].(string); version == "" {
			status.Unversioned = true
		} else {
			status.Versions += maphash.Comparable(seed, [2]string{id, version}) // A sum ignores the order.
		}
	}
	return csi.NextStatus(before, status, writtenAt(object, now))
}

// writtenAt returns when the field status was last written, or now if managedFields has no timestamp for it.
func writtenAt(object *unstructured.Unstructured, now time.Time) (at time.Time) {
	for _, entry := range object.GetManagedFields() {
		var owned struct {
			Status *struct{} `json:"f:status"`
		}
		read := entry.FieldsV1 != nil && json.Unmarshal(entry.FieldsV1.GetRawBytes(), &owned) == nil
		if read && entry.Time != nil && owned.Status != nil {
			at = timeutil.Latest(at, entry.Time.Time)
		}
	}
	if at.IsZero() {
		return now.Truncate(time.Second)
	}
	return at
}
