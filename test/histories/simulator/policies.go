package simulator

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/must"
)

// EditPolicy changes a policy, or creates it.
func (c *Cluster) EditPolicy(name string, edit func(*v1alpha1.KickPolicySpec)) {
	p := &v1alpha1.KickPolicy{Namespace: namespaceOf(name), Name: name}
	if current := c.Objects[AddressOf(p)]; current != nil {
		CopyInto(p, current)
	}
	edit(&p.Spec)
	p.Generation++
	c.Logf("policy %s is %s", name, must.JSON(p.Spec))
	c.Put(p)
}

// SetClusterPolicy changes a cluster policy, or creates it.
func (c *Cluster) SetClusterPolicy(name string, spec v1alpha1.ClusterKickPolicySpec) {
	p := &v1alpha1.ClusterKickPolicy{Name: name}
	if current := c.Objects[AddressOf(p)]; current != nil {
		CopyInto(p, current)
	}
	p.Spec = spec
	p.Generation++
	c.Logf("cluster policy %s is %s", name, must.JSON(spec))
	c.Put(p)
}

// DeletePolicy deletes a KickPolicy.
func (c *Cluster) DeletePolicy(name string) {
	c.Logf("policy %s is deleted", name)
	c.DeleteObject(Address{"KickPolicy", name})
}

// DefaultQuiet is the default of quietPeriod. The API server of the simulator applies no defaults.
const DefaultQuiet = 5 * time.Second

// DenyWindow is closed for the first five minutes of each quarter of an hour.
var DenyWindow = v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "*/15 * * * *", Duration: "5m"}
