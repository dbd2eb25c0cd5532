package simulator

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// ContentMark is in every value of every source.
const ContentMark = "hidden"

// source is a Secret or ConfigMap that exists.
type source struct {
	uid     types.UID
	labels  map[string]string
	created time.Time
	Data    map[string]string
	fieldManagers
}

// change is a creation of a source, or a change of its content.
type change struct {
	at   time.Time
	data map[string]string
}

// content is what can be read of a source at some time.
type content struct {
	// version counts the changes of the source. It is -1 if the source does not exist.
	version int
	data    map[string]string
}

// content reads a source.
func (c *Cluster) content(name sourceref.Source) content {
	current := c.Sources[name]
	if current == nil {
		return content{version: -1}
	}
	return content{version: len(c.history[name]) - 1, data: current.Data}
}

// Data returns the current content of a source, nil if the source does not exist.
func (c *Cluster) Data(name sourceref.Source) map[string]string { return c.content(name).data }

// PreviousContent returns a copy of the content that a source had some changes ago, or of its first content.
func (c *Cluster) PreviousContent(name sourceref.Source, changes int) map[string]string {
	history := c.history[name]
	if len(history) == 0 {
		return map[string]string{}
	}
	return maps.Clone(history[max(0, len(history)-1-changes)].data)
}

// ChangedAt is when a source was last created or got new content.
func (c *Cluster) ChangedAt(name sourceref.Source) time.Time {
	history := c.history[name]
	return history[len(history)-1].at
}

// satisfies reports whether a container with this use can start.
func (c content) satisfies(u use) bool {
	if c.version < 0 {
		return !u.required()
	}
	key := u.requiredKey()
	return key == "" || c.data[key] != ""
}

// Write gives a source new content. Whoever writes it owns its content. An immutable source has to be recreated.
func (c *Cluster) Write(name sourceref.Source, data map[string]string) {
	if c.Immutable[name] && c.Sources[name] != nil && !maps.Equal(c.Sources[name].Data, data) {
		c.Remove(name)
	}
	current := c.Sources[name]
	if current == nil {
		current = &source{uid: types.UID(c.NextID()), created: c.Second(), labels: map[string]string{"tier": "db"}}
		current.fieldManagers = newFieldManagers(c.Second())
		c.Sources[name] = current
	} else if maps.Equal(current.Data, data) {
		return
	}
	current.noteWrite(c.FieldManager, current.Data, data, c.Second())
	current.Data = data
	c.history[name] = append(c.history[name], change{at: c.Now, data: data})
	c.Logf("%s writes %s: %v", c.FieldManager, name, data)
	c.Trace.sourceWritten(name)
	c.storeSource(name, current)
}

// WriteAndSetBack patches a source with kubectl. An applier then applies the same content, and the timestamp of the patch is lost.
func (c *Cluster) WriteAndSetBack(name sourceref.Source, data map[string]string, applier string) {
	current := c.Sources[name]
	appliedAt := current.Written()
	c.FieldManager = "kubectl"
	c.Write(name, data)
	current.takeOver(c.FieldManager, applier, appliedAt)
	c.Logf("%s sets the timestamp of %s back to %s", applier, name, appliedAt.Format(clockFormat))
	c.storeSource(name, current)
	c.Trace.Hazard(name)
}

// Annotate writes only metadata. The writer may own content too.
func (c *Cluster) Annotate(name sourceref.Source, byOwner bool) {
	current := c.Sources[name]
	manager := labeler
	if byOwner {
		manager = FirstManager
	}
	current.wroteAt[manager] = c.Second()
	c.Logf("%s annotates %s", manager, name)
	c.storeSource(name, current)
}

// Relabel replaces the labels of a source.
func (c *Cluster) Relabel(name sourceref.Source, labels map[string]string) {
	c.Sources[name].labels = labels
	c.Logf("%s has the labels %v", name, labels)
	c.storeSource(name, c.Sources[name])
}

// Remove deletes a source.
func (c *Cluster) Remove(name sourceref.Source) {
	delete(c.Sources, name)
	c.Logf("%s is deleted", name)
	c.Trace.sourceWritten(name)
	c.DeleteObject(sourceAddress(name))
	c.scheduleRefresh()
}

// storeSource stores the current state of a source.
func (c *Cluster) storeSource(name sourceref.Source, s *source) {
	local, in := Split(name.Name)
	meta := metav1.ObjectMeta{
		Namespace: in, Name: local, UID: s.uid, Labels: s.labels, CreationTimestamp: InSeconds(s.created),
		ManagedFields: s.entries(func(key string) bool { return name.Kind == v1alpha1.ConfigMap && key == c.BinaryKey }),
	}
	c.Chart.describeSource(name, s, &meta)
	configMap := &corev1.ConfigMap{ObjectMeta: meta, Data: maps.Clone(s.Data), Immutable: new(c.Immutable[name])}
	if value, binary := s.Data[c.BinaryKey]; binary {
		delete(configMap.Data, c.BinaryKey)
		configMap.BinaryData = map[string][]byte{c.BinaryKey: []byte(value)}
	}
	var object client.Object = configMap
	if name.Kind == v1alpha1.Secret {
		data := map[string][]byte{}
		for key, value := range s.Data {
			data[key] = []byte(value)
		}
		object = &corev1.Secret{ObjectMeta: meta, Data: data, Immutable: new(c.Immutable[name])}
	}
	version := sourceVersion{name: name, object: object, at: c.Now}
	if before := c.Objects[sourceAddress(name)]; before != nil {
		version.previous = before.GetResourceVersion()
	}
	c.sourceVersions[c.Put(object)] = version
	c.scheduleRefresh()
}

// SortedSources returns all sources that exist or have existed, sorted by name.
func (c *Cluster) SortedSources() []sourceref.Source {
	return slices.SortedFunc(maps.Keys(c.history), byName)
}

func sourceAddress(name sourceref.Source) Address { return Address{string(name.Kind), name.Name} }

// scheduleRefresh schedules the periodic sync of each Pod. The simulator skips these syncs while no source changes.
func (c *Cluster) scheduleRefresh() {
	for _, w := range c.SortedWorkloads() {
		for _, p := range w.Pods {
			if p.volumes != nil {
				p.after(w.Timing.Refresh, p.periodicSync)
			}
		}
	}
}
