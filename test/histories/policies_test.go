package histories

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// editPolicy changes a policy, or creates it.
func (c *cluster) editPolicy(name string, edit func(*v1alpha1.KickPolicySpec)) {
	p := &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: namespaceOf(name), Name: name}}
	if current := c.objects[addressOf(p)]; current != nil {
		copyInto(p, current)
	}
	edit(&p.Spec)
	p.Generation++
	c.logf("policy %s is %s", name, encode(p.Spec))
	c.put(p)
}

// setClusterPolicy changes a cluster policy, or creates it.
func (c *cluster) setClusterPolicy(name string, spec v1alpha1.ClusterKickPolicySpec) {
	p := &v1alpha1.ClusterKickPolicy{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if current := c.objects[addressOf(p)]; current != nil {
		copyInto(p, current)
	}
	p.Spec = spec
	p.Generation++
	c.logf("cluster policy %s is %s", name, encode(spec))
	c.put(p)
}

func (c *cluster) deletePolicy(name string) {
	c.logf("policy %s is deleted", name)
	c.deleteObject(address{"KickPolicy", name})
}

// defaultQuiet is the default of quietPeriod. The API server of the model applies no defaults.
const defaultQuiet = 5 * time.Second

// denyWindow is closed for the first five minutes of each quarter of an hour.
var denyWindow = v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "*/15 * * * *", Duration: "5m"}
