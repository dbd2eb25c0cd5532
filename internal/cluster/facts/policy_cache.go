package facts

import (
	"runtime"
	"sync"

	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// WithPolicyParsing extends the transform of a cache, so that a policy is parsed before any reader can see it. The webhook fails open after
// two seconds, so it must never wait for the parsing of a namespace's policies.
func WithPolicyParsing(transform toolscache.TransformFunc) toolscache.TransformFunc {
	return func(received any) (any, error) {
		object, err := transform(received)
		if stored, is := object.(v1alpha1.Policy); is && err == nil && stored.GetUID() != "" {
			parsedPolicies.add(stored)
		}
		return object, err
	}
}

// parsedPolicies holds the parsed form of each cached policy of the process.
var parsedPolicies = parsedPolicyCache{byVersion: map[specVersion]parsedPolicy{}}

type parsedPolicyCache struct {
	mutex     sync.RWMutex
	byVersion map[specVersion]parsedPolicy
}

// specVersion identifies the spec of a stored policy.
type specVersion struct {
	uid        types.UID
	generation int64
}

type parsedPolicy struct {
	parsed policy.Policy
	// objects counts the objects with this spec that are still in memory. Each write of the status creates another object.
	objects int
}

// add keeps the parsed form as long as the object lives. An event handler could drop it while a reader still sees the object.
func (c *parsedPolicyCache) add(object v1alpha1.Policy) {
	version := specVersion{object.GetUID(), object.GetGeneration()}
	parsed, _ := policy.Parse(object)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.byVersion[version] = parsedPolicy{parsed: parsed, objects: c.byVersion[version].objects + 1}
	runtime.AddCleanup(object.State(), c.release, version)
}

func (c *parsedPolicyCache) release(version specVersion) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if cached := c.byVersion[version]; cached.objects > 1 {
		cached.objects--
		c.byVersion[version] = cached
	} else {
		delete(c.byVersion, version)
	}
}

// Parsed returns the parsed form of a stored policy. The policy controller reports its errors.
func Parsed(stored v1alpha1.Policy) policy.Policy {
	parsedPolicies.mutex.RLock()
	cached, found := parsedPolicies.byVersion[specVersion{stored.GetUID(), stored.GetGeneration()}]
	parsedPolicies.mutex.RUnlock()
	if !found {
		cached.parsed, _ = policy.Parse(stored)
	}
	return cached.parsed
}
