// Package faults injects faults around the manager and checks the outcome. The manager runs as a process and reaches the
// API server through a proxy. The proxy fails, delays, cuts and withholds requests, and can kill the manager at a chosen
// request.
//
// The ordinary run takes a fair sample of each matrix, with -short a small one. KICK_TEST_FULL=1 takes all of it.
//
// TestSoak, which runs on demand only, lets everything happen at random at the same time.
package faults
