// Package session holds what a running command works with: the connection to the cluster and the user's terminal. It also has the
// retries and watches that let a long command survive a restart of the API server.
package session

import (
	"context"
	"sync"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// Session is what a command works with: the cluster and the user's terminal.
type Session struct {
	*connection.Cluster
	Console
	// HealthAtStart is set by ReportHealth.
	HealthAtStart connection.Health
	// HealthNamespaces are the namespaces that it is about. The empty namespace stands for all.
	HealthNamespaces []string
}

// InNamespace returns a session for another namespace.
func (s *Session) InNamespace(namespace string) *Session {
	cluster := *s.Cluster
	cluster.Namespace = namespace
	return &Session{&cluster, s.Console, s.HealthAtStart, s.HealthNamespaces}
}

// ReadablePolicies returns the policies of the user's namespace. If the user may not read some policies, it prints a warning and sets
// forbidden.
func (s *Session) ReadablePolicies(ctx context.Context) (policies []policy.Policy, forbidden bool, err error) {
	installed, _ := s.Manager(ctx) // The defaults stand in for a Deployment that the user may not read.
	resolver := inspect.NewResolver(s.Cluster, installed)
	policies, err = resolver.Policies(ctx, s.Namespace)
	for _, note := range inspect.ForbiddenPolicyReads(resolver) {
		s.PrintErrLine("Not seen: %s.", note)
	}
	return policies, len(inspect.ForbiddenPolicyReads(resolver)) > 0, err
}

// ShowServerWarnings prints each warning of the API server once, as kubectl does.
func (s *Session) ShowServerWarnings() {
	s.Console = s.Synchronized()
	console := s.Console
	var shown sync.Map
	s.OnWarning = func(warning string) {
		if _, repeated := shown.LoadOrStore(warning, true); !repeated {
			console.PrintErrLine("Warning: %s", warning)
		}
	}
}
