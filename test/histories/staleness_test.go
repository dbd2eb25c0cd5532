package histories

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/cluster/facts"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
)

// filesTrail is how long KICK takes files to trail their source, where the kubelet has had time for the Pod.
const filesTrail = 2 * time.Minute

// view is what a manager or the API server knows about a workload.
type view struct {
	workload *workloads.Workload
	spec     workloadSpec
	rules    rules
	objects  store
	records  facts.Records
	// present is true if the present content of the sources counts, and false if the content on record does.
	present bool
}

// truth is the view of the API server.
func (c *cluster) truth(w *workload) view {
	object, _ := workloads.Of(w.object())
	return view{object, w.spec, rulesFor(c.objects, w.labels), c.objects, c.records(), true}
}

func (m *manager) view(w *workloads.Workload) view {
	return view{w, m.c.specAt[w.Version()], rulesFor(m.cache, w.Labels()), m.cache, m.ledger, false}
}

// covers reports whether a source exists, the present template reads it, and a policy admits it.
func (v view) covers(name deps.Source) bool {
	object := v.objects[sourceAddress(name)]
	return object != nil && len(shapes[v.spec.id.shape].usesOf(name)) > 0 && v.rules.admits(object.GetLabels())
}

// comparison sets what a container has read beside the last change of the source.
type comparison struct {
	p *pod
	k *container
	r reading
	// keys are the keys that count, nil for all. The present template decides that, also for older Pods.
	keys []string
	// change is the last change of those keys, and date its date on record.
	change int
	date   time.Time
	// gaps are the times on record in which the Secret was empty.
	gaps []observation.Gap
}

// compare lists all that the containers of some Pods have read of the sources that a view covers.
func (c *cluster) compare(pods []*pod, v view) []comparison {
	var all []comparison
	for _, name := range allSources {
		o, known := c.lastChange(name, v)
		for _, o.p = range pods {
			for _, o.k = range o.p.containers {
				for _, o.r = range o.k.reads {
					if known && o.r.use.source == name && (o.k.running || o.k.ended) {
						all = append(all, o)
					}
				}
			}
		}
	}
	return all
}

// lastChange fills in the source's side of a comparison.
func (c *cluster) lastChange(name deps.Source, v view) (o comparison, known bool) {
	record, upTo := v.records.Get(sourceKey(name)), c.content(name).version
	switch {
	case !v.covers(name), record == nil && !v.present:
		return o, false
	case record == nil:
		record = &observation.Record{}
	case !v.present:
		upTo = c.contentAt[record.ResourceVersion]
	}
	o.date, o.gaps = record.ChangedAt, record.Gaps
	if v.rules.byKey(v.objects[sourceAddress(name)].GetLabels()) {
		reference, _ := v.workload.Reference(name)
		o.keys = shapes[v.spec.id.shape].mergedKeys(name)
		o.date, _ = record.Consumed(reference)
	}
	o.change = c.relevant(name, o.keys, upTo)
	return o, true
}

// behind reports whether the source has changed since the container read it.
func (o comparison) behind() bool { return o.r.version < o.change }

// unproven reports whether the container is behind, or KICK cannot prove the opposite.
func (o comparison) unproven() bool { return o.behind() || o.bound().Before(o.date) }

// lacking reports whether what the container carries differs from what it should carry.
func (c *cluster) lacking(o comparison) bool {
	keys := o.keys
	if read := o.r.use.keys(); keys != nil && read != nil {
		keys = slices.DeleteFunc(read, func(key string) bool { return !slices.Contains(keys, key) })
	}
	return o.behind() && !maps.Equal(part(o.r.data, keys), part(c.history[o.r.use.source][o.change].data, keys))
}

// bound is a time as of which the core has to take the container to have read its source.
func (o comparison) bound() time.Time {
	started, taken := o.k.started.Truncate(time.Second), o.p.startedAt.Truncate(time.Second)
	if !o.r.use.files() {
		return started
	}
	refreshed := started.Add(-filesTrail)
	if o.k.restarts > 0 && refreshed.After(o.p.pulledAt) && refreshed.After(taken) {
		return refreshed
	}
	return taken
}

// startedAfter reports whether a manager has started soon after an instant, and so may not have seen what happened then.
func (c *cluster) startedAfter(at time.Time) bool {
	return slices.ContainsFunc(c.managers, func(m *manager) bool {
		return m.since.After(at.Add(-tolerance)) && m.since.Before(at.Add(blind))
	})
}

// blind is the longest time without a manager.
const blind = 30 * time.Minute

// excuse names the known limit that makes a stale container look fresh, if any. It takes the partition as KICK saw it.
func (c *cluster) excuse(o comparison, partition int32) string {
	change := c.history[o.r.use.source][o.change]
	name, date := o.r.use.source, o.date
	doubt, early := c.judge.doubts[dating{name, date.UTC()}], date.Before(change.at)
	w := o.p.w
	stamp, err := time.Parse(time.RFC3339Nano, w.spec.id.stamp)
	switch {
	case o.p.created.Before(w.created) && !date.After(w.created) && c.startedAfter(w.created):
		return inherited
	case partition > int32(o.p.ordinal):
		return partitioned
	case o.r.version < 0 && !change.at.After(o.r.at):
		return cameBack
	case o.r.version < 0 && early && c.judge.unseen[version{name, o.change - 1}]:
		return cameBack // as it was on record, which knows nothing of what was there in between
	case o.r.use.files() && o.k.restarts > 0 && !c.removedAt[o.r.use.source].Before(change.at):
		return filesKept
	case o.r.use.files() && o.k.restarts == 0 && c.removedAt[name].After(o.r.at) && date.Nanosecond() == 0 && !date.After(o.k.started):
		return recreated
	case o.r.use.files() && o.r.use.requiredKey() != "" && change.data[o.r.use.key] == "":
		return keyMissing
	case len(o.gaps) > 0 && c.judge.unseen[version{name, o.r.version}]:
		return changedBack
	case len(o.gaps) > 0 && len(o.r.data) == 0 && !(&observation.Return{Gaps: o.gaps}).Missed(o.bound(), o.k.started):
		return emptiedUnseen
	case date.IsZero() && o.change <= c.judge.firstSeen[name]:
		return removedUnseen
	case early && doubt != "":
		return doubt
	case early && date.Equal(change.at.Truncate(time.Second)):
		return wholeSeconds // of a key that has not changed since the first sight
	case early && c.judge.unseen[version{name, o.r.version}]:
		return changedBack
	case o.p.revision.id == w.spec.id && !w.changedAt.Before(change.at) && date.Unix() == o.p.revision.createdAt.Unix():
		return redeployed
	case err == nil && o.p.revision.id == w.spec.id && stamp.After(o.p.revision.createdAt) && !date.After(stamp):
		return stampAhead
	default:
		return ""
	}
}
