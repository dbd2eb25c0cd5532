package histories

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

// contentMark is in every value of every source.
const contentMark = "hidden"

// source is a Secret or ConfigMap that exists.
type source struct {
	uid     types.UID
	labels  map[string]string
	created time.Time
	data    map[string]string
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
func (c *cluster) content(name sourceref.Source) content {
	current := c.sources[name]
	if current == nil {
		return content{version: -1}
	}
	return content{version: len(c.history[name]) - 1, data: current.data}
}

// previousContent returns a copy of the content that a source had some changes ago, or of its first content.
func (c *cluster) previousContent(name sourceref.Source, changes int) map[string]string {
	history := c.history[name]
	if len(history) == 0 {
		return map[string]string{}
	}
	return maps.Clone(history[max(0, len(history)-1-changes)].data)
}

// changedAt is when a source was last created or got new content.
func (c *cluster) changedAt(name sourceref.Source) time.Time {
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

// write gives a source new content. Whoever writes it owns its content. An immutable source has to be recreated.
func (c *cluster) write(name sourceref.Source, data map[string]string) {
	if c.immutable[name] && c.sources[name] != nil && !maps.Equal(c.sources[name].data, data) {
		c.remove(name)
	}
	current := c.sources[name]
	if current == nil {
		current = &source{uid: types.UID(c.nextID()), created: c.second(), labels: map[string]string{"tier": "db"}}
		current.fieldManagers = newFieldManagers(c.second())
		c.sources[name] = current
	} else if maps.Equal(current.data, data) {
		return
	}
	current.noteWrite(c.fieldManager, current.data, data, c.second())
	current.data = data
	c.history[name] = append(c.history[name], change{at: c.now, data: data})
	c.logf("%s writes %s: %v", c.fieldManager, name, data)
	c.trace.sourceWritten(name)
	c.storeSource(name, current)
}

// writeAndSetBack patches a source with kubectl. An applier then applies the same content, and the timestamp of the patch is lost.
func (c *cluster) writeAndSetBack(name sourceref.Source, data map[string]string, applier string) {
	current := c.sources[name]
	appliedAt := current.written()
	c.fieldManager = "kubectl"
	c.write(name, data)
	current.takeOver(c.fieldManager, applier, appliedAt)
	c.logf("%s sets the timestamp of %s back to %s", applier, name, appliedAt.Format(clockFormat))
	c.storeSource(name, current)
	c.trace.hazard(name)
}

// annotate writes only metadata. The writer may own content too.
func (c *cluster) annotate(name sourceref.Source, byOwner bool) {
	current := c.sources[name]
	manager := labeler
	if byOwner {
		manager = firstManager
	}
	current.wroteAt[manager] = c.second()
	c.logf("%s annotates %s", manager, name)
	c.storeSource(name, current)
}

func (c *cluster) relabel(name sourceref.Source, labels map[string]string) {
	c.sources[name].labels = labels
	c.logf("%s has the labels %v", name, labels)
	c.storeSource(name, c.sources[name])
}

func (c *cluster) remove(name sourceref.Source) {
	delete(c.sources, name)
	c.logf("%s is deleted", name)
	c.trace.sourceWritten(name)
	c.deleteObject(sourceAddress(name))
	c.scheduleRefresh()
}

// storeSource stores the current state of a source.
func (c *cluster) storeSource(name sourceref.Source, s *source) {
	local, in := split(name.Name)
	meta := metav1.ObjectMeta{
		Namespace: in, Name: local, UID: s.uid, Labels: s.labels, CreationTimestamp: inSeconds(s.created),
		ManagedFields: s.entries(func(key string) bool { return name.Kind == v1alpha1.ConfigMap && key == c.binaryKey }),
	}
	c.chart.describeSource(name, s, &meta)
	configMap := &corev1.ConfigMap{ObjectMeta: meta, Data: maps.Clone(s.data), Immutable: new(c.immutable[name])}
	if value, binary := s.data[c.binaryKey]; binary {
		delete(configMap.Data, c.binaryKey)
		configMap.BinaryData = map[string][]byte{c.binaryKey: []byte(value)}
	}
	var object client.Object = configMap
	if name.Kind == v1alpha1.Secret {
		data := map[string][]byte{}
		for key, value := range s.data {
			data[key] = []byte(value)
		}
		object = &corev1.Secret{ObjectMeta: meta, Data: data, Immutable: new(c.immutable[name])}
	}
	version := sourceVersion{name: name, object: object, at: c.now}
	if before := c.objects[sourceAddress(name)]; before != nil {
		version.previous = before.GetResourceVersion()
	}
	c.sourceVersions[c.put(object)] = version
	c.scheduleRefresh()
}

func (c *cluster) sortedSources() []sourceref.Source {
	return slices.SortedFunc(maps.Keys(c.history), byName)
}

func sourceAddress(name sourceref.Source) address { return address{string(name.Kind), name.Name} }

// scheduleRefresh schedules the periodic sync of each Pod. The model skips these syncs while no source changes.
func (c *cluster) scheduleRefresh() {
	for _, w := range c.sortedWorkloads() {
		for _, p := range w.pods {
			if p.volumes != nil {
				p.after(w.timing.refresh, p.periodicSync)
			}
		}
	}
}
