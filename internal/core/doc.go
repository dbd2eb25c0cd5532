// Package core is the parent of KICK's formal core: pure functions over plain values. Nothing below it reads a
// clock, talks to a server or keeps state; time is always an argument.
//
// docs/model.md says which package answers which question, and names the tests that prove the rules.
package core
