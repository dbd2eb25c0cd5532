// Package runner runs the real KICK in the simulator, and lets KICK's own processes and API calls fail.
//
// A [Cluster] is a simulated cluster with KICK installed. [Cluster.StartManager] starts a [Manager], which gives the real controllers
// their caches, watches, queues and clocks. A manager can stall or crash before each API call, and its calls and watches can fail.
//
// Three kinds of users run the real kubectl plugin. A [Terminal] returns what one command prints. A [Rotation] replaces a password, and
// tells the judge about each wait that succeeds. A [Guide] is a rotation with the pipeline of docs/rotation.md, one command at a time.
package runner
