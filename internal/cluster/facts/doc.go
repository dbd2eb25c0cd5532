// Package facts gathers the input of a decision: policies, records of sources, rollout, revision, Pods and GitOps owner. It decides
// nothing and keeps no state. The controllers and the kubectl plugin share it, so both see the same facts.
package facts
