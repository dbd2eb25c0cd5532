package simulator

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/internal/must"
)

// This file renders the objects that Helm 4 writes with server-side apply. It builds them field by field, so that they do not depend on how
// KICK reads them.

type fields = map[string]any

// store writes the record of a revision.
func (ch *Chart) store(r *ChartRevision) {
	c := ch.c
	record := &corev1.Secret{Type: "helm.sh/release.v1", Data: map[string][]byte{"release": encodeRelease(ch.record(r))}}
	record.Namespace = Namespace
	record.Name = fmt.Sprintf("sh.helm.release.v1.%s.v%d", ch.name, r.Number)
	record.Labels = map[string]string{"owner": "helm", "name": ch.name, "status": r.status, "version": strconv.Itoa(r.Number)}
	const owned = `{"f:data":{".":{},"f:release":{}},"f:type":{}}`
	record.ManagedFields = helmManagedFields(metav1.ManagedFieldsOperationUpdate, c.Second(), owned)
	when := "createdAt"
	if current := c.Objects[AddressOf(record)]; current != nil {
		when = "modifiedAt"
		record.UID = current.GetUID()
		record.CreationTimestamp = current.GetCreationTimestamp()
	}
	record.Labels[when] = strconv.FormatInt(c.Now.Unix(), 10)
	var phases []string
	for _, h := range r.hooks {
		phases = append(phases, h.event+" "+h.name()+": "+h.phase)
	}
	c.Logf("Helm stores revision %d as %s %q", r.Number, r.status, phases)
	c.Put(record)
}

// gzipWriters are shared, because a new writer allocates a megabyte.
var gzipWriters = sync.Pool{New: func() any { return must.Value(gzip.NewWriterLevel(nil, gzip.BestSpeed)) }}

func encodeRelease(record fields) []byte {
	gzipWriter := gzipWriters.Get().(*gzip.Writer)
	defer gzipWriters.Put(gzipWriter)
	var packed bytes.Buffer
	gzipWriter.Reset(&packed)
	must.Value(gzipWriter.Write(must.JSON(record)))
	must.Value(0, gzipWriter.Close())
	return base64.StdEncoding.AppendEncode(nil, packed.Bytes())
}

func (ch *Chart) record(r *ChartRevision) fields {
	hooks := make([]fields, len(r.hooks))
	for i, h := range r.hooks {
		run := fields{"phase": h.phase}
		if !h.started.IsZero() {
			run["started_at"] = h.started
		}
		if !h.ended.IsZero() {
			run["completed_at"] = h.ended
		}
		object := ch.hookObject(h, r)
		hooks[i] = fields{
			"name": h.name(), "kind": object["kind"], "path": "shop/templates/" + h.name() + ".yaml",
			"manifest": string(must.Value(yaml.Marshal(object))), "events": h.events(), "last_run": run, "weight": i,
		}
	}
	if r.manifest == "" {
		r.manifest = ch.manifest(r)
	}
	info := fields{
		"first_deployed": ch.revisions[0].startedAt, "last_deployed": r.startedAt, "status": r.status, "description": r.description,
	}
	if r.RollbackTo > 0 {
		info["rollback_revision"] = r.RollbackTo
	}
	return fields{
		"name": ch.name, "namespace": Namespace, "version": r.Number, "apply_method": "ssa", "manifest": r.manifest, "hooks": hooks,
		"info":   info,
		"chart":  fields{"metadata": fields{"name": "shop", "version": "1.0.0", "apiVersion": "v2"}},
		"config": fields{"password": r.Content[DB]["a"]},
	}
}

func (ch *Chart) manifest(r *ChartRevision) string {
	var manifest strings.Builder
	add := func(name string, object fields) {
		fmt.Fprintf(&manifest, "---\n# Source: shop/templates/%s.yaml\n%s", name, must.Value(yaml.Marshal(object)))
	}
	for _, name := range ChartSources {
		if !ch.HookSources[name] {
			add(name.Name, sourceManifest(name, r.Content[name], nil))
		}
	}
	for _, w := range ch.Workloads {
		add(w.Key.Name, fields{
			"apiVersion": w.Key.Kind.GroupVersion().String(), "kind": w.Key.Kind, "metadata": fields{"name": w.Key.Name},
			"spec": fields{"selector": w.selector(), "template": w.templateOf(r.Templates[w])},
		})
	}
	return manifest.String()
}

func sourceManifest(name sourceref.Source, content, annotations map[string]string) fields {
	data := maps.Clone(content)
	if name.Kind == v1alpha1.Secret {
		for key, value := range content {
			data[key] = base64.StdEncoding.EncodeToString([]byte(value))
		}
	}
	meta := metav1.ObjectMeta{Name: name.Name, Annotations: annotations}
	return fields{"apiVersion": "v1", "kind": name.Kind, "metadata": meta, "data": data}
}

func (h hook) name() string {
	if h.source != (sourceref.Source{}) {
		return h.source.Name
	}
	return h.event + "-job"
}

func (h hook) events() []string {
	return []string{strings.Replace(h.event, "upgrade", "install", 1), h.event}
}

func (h hook) annotations() map[string]string {
	return map[string]string{"helm.sh/hook": strings.Join(h.events(), ",")}
}

func (ch *Chart) hookObject(h hook, r *ChartRevision) fields {
	if h.source != (sourceref.Source{}) {
		return sourceManifest(h.source, r.Content[h.source], h.annotations())
	}
	command := []string{"migrate"}
	if h.AwaitsKICK {
		command = []string{"kubectl", "kick", "wait"}
		for _, w := range ch.Workloads {
			command = append(command, strings.ToLower(w.Key.String()))
		}
	}
	containers := []corev1.Container{{Name: "job", Image: "job", Command: command}}
	spec := corev1.PodSpec{RestartPolicy: corev1.RestartPolicyNever, Containers: containers}
	return fields{
		"apiVersion": "batch/v1", "kind": "Job", "metadata": metav1.ObjectMeta{Name: h.name(), Annotations: h.annotations()},
		"spec": fields{"template": fields{"spec": spec}},
	}
}

func helmManagedFields(operation metav1.ManagedFieldsOperationType, at time.Time, owned string) []metav1.ManagedFieldsEntry {
	return []metav1.ManagedFieldsEntry{
		{Manager: "helm", Operation: operation, Time: new(InSeconds(at)), FieldsV1: metav1.NewFieldsV1(owned)},
	}
}

// setOwnership adds Helm's ownership label and annotations to an object of the manifest.
func (ch *Chart) setOwnership(meta *metav1.ObjectMeta) {
	meta.Labels = maps.Clone(meta.Labels)
	metav1.SetMetaDataLabel(meta, "app.kubernetes.io/managed-by", "Helm")
	metav1.SetMetaDataAnnotation(meta, "meta.helm.sh/release-name", ch.name)
	metav1.SetMetaDataAnnotation(meta, "meta.helm.sh/release-namespace", Namespace)
}

// describeWorkload adds the metadata that Helm leaves on a workload. The chart may be nil.
func (ch *Chart) describeWorkload(w *Workload, meta *metav1.ObjectMeta) {
	if ch.owns(w) {
		ch.setOwnership(meta)
		const owned = `{"f:spec":{"f:selector":{},"f:template":{"f:spec":{}}}}`
		meta.ManagedFields = helmManagedFields(metav1.ManagedFieldsOperationApply, ch.appliedAt[w], owned)
	}
}

// describeSource adds the metadata that Helm leaves on a source. Nothing on a hook names its release. The chart may be nil.
func (ch *Chart) describeSource(name sourceref.Source, s *source, meta *metav1.ObjectMeta) {
	switch {
	case ch == nil || !slices.Contains(ChartSources, name):
		return
	case ch.HookSources[name]:
		meta.Annotations = hook{event: preUpgrade}.annotations()
	default:
		ch.setOwnership(meta)
	}
	if ch.wrote(name) && !s.Written().After(ch.writtenAt[name]) { // A user who restores Helm's content becomes its field manager.
		meta.ManagedFields = helmManagedFields(metav1.ManagedFieldsOperationApply, s.Written(), `{"f:data":{"f:a":{},"f:b":{},"f:c":{}}}`)
	}
}

// wrote reports whether Helm wrote the current content of a source.
func (ch *Chart) wrote(name sourceref.Source) bool {
	return maps.Equal(ch.written[name], ch.c.PreviousContent(name, 0))
}
