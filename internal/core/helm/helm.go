// Package helm decides whether a restart waits for the Helm release that owns its workload. It goes by the labels of the records in which
// Helm keeps a release, and never by their content.
package helm

import (
	"fmt"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
)

// ID names a release. The zero value stands for none.
type ID struct{ Namespace, Name string }

// String is "namespace/name".
func (id ID) String() string { return id.Namespace + "/" + id.Name }

// Owning returns the release that owns an object. Anybody can write the annotations, so it ignores names that no release can have.
func Owning(object metav1.Object) ID {
	annotations := object.GetAnnotations()
	id := ID{Namespace: annotations["meta.helm.sh/release-namespace"], Name: annotations["meta.helm.sh/release-name"]}
	if id.Name == "" || len(validation.IsValidLabelValue(id.Name))+len(validation.IsDNS1123Label(id.Namespace)) > 0 {
		return ID{}
	}
	return id
}

// Labels select the records of the release within its namespace.
func (id ID) Labels() map[string]string { return map[string]string{"owner": "helm", "name": id.Name} }

// Recorded returns the release of which a Secret or ConfigMap with these labels is a record, and the zero value for any other.
func Recorded(namespace string, labels map[string]string) ID {
	if labels["owner"] != "helm" || labels["name"] == "" {
		return ID{}
	}
	return ID{Namespace: namespace, Name: labels["name"]}
}

// Release is the newest revision of a release. The zero value holds nothing.
type Release struct {
	ID
	Revision int
	Status   string
	// WrittenAt is when Helm last wrote the record, in whole seconds. It does so at the start, before each hook and at the end.
	WrittenAt time.Time
	// Hooks are those that run in the namespace of the release. HooksRead is true once they are listed.
	Hooks     []Hook
	HooksRead bool
	// Unseen is true if the records may not be listed. Reported is then the wait that KICK has put on record, empty for none.
	Unseen   bool
	Reported string
}

// With returns the release after a look at one of its records. Older revisions can stay pending for good, and do not count.
func (r Release) With(labels map[string]string, writtenAt time.Time) Release {
	if revision, err := strconv.Atoi(labels["version"]); err == nil && revision > r.Revision {
		r.Revision, r.Status, r.WrittenAt = revision, labels["status"], writtenAt
	}
	return r
}

// activities says what Helm does in each pending status.
var activities = map[string]string{"pending-install": "installs", "pending-upgrade": "upgrades", "pending-rollback": "rolls back"}

// Pending reports whether Helm has begun an operation and not ended it.
func (r Release) Pending() bool { return activities[r.Status] != "" }

// rollbackPause is how long a failed release still holds a restart. With --rollback-on-failure, Helm marks the upgrade as failed a moment
// before it records the rollback.
const rollbackPause = 10 * time.Second

// Hold is a wait for Helm.
type Hold struct {
	Message   string
	RecheckAt time.Time
}

// Hold returns nil if the release holds no restart. A Helm that is killed leaves its release pending, so the wait has a deadline.
func (r Release) Hold(deadline time.Duration, now time.Time) *Hold {
	pauseEnd, end := r.WrittenAt.Add(min(rollbackPause, deadline)), r.WrittenAt.Add(deadline)
	switch {
	case r.Reported != "":
		return &Hold{Message: r.Reported}
	case r.Status == "failed" && now.Before(pauseEnd):
		return &Hold{fmt.Sprintf("revision %d of the Helm release %s has just failed; a rollback may follow", r.Revision, r.ID), pauseEnd}
	case !r.Pending() || !now.Before(end) || r.hookMayWait():
		return nil
	}
	// A hook appears a moment after the write that announces it, and no watch shows it. So the looks begin often and grow rarer.
	return &Hold{
		Message: fmt.Sprintf("Helm %s the release %s (revision %d); if the release does not move, the wait ends at %s",
			activities[r.Status], r.ID, r.Revision, end.UTC().Format(time.RFC3339)),
		RecheckAt: now.Add(min(max(now.Sub(r.WrittenAt), time.Second), end.Sub(now))),
	}
}
