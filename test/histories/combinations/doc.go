// Package combinations is a table of ordinary rotations: each update strategy, with whoever replaces the Pods, a good or bad value, and
// one disturbance. [All] lists the cells, and a [Play] sets one up and acts as its user.
//
// The expected outcomes are the same for all cells, and are in test/histories/combinations_test.go.
package combinations
