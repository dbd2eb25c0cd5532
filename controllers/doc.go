// Package controllers connects the core to the cluster. Each folder below holds one controller, except queue, which they share. A
// controller gathers facts, asks the core for a decision, stores the decision and acts on it.
//
// README.md follows one change through these controllers, file by file.
package controllers
