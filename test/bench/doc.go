// Command bench measures KICK on a real control plane. It installs the chart with Helm, loads a cluster of a given shape, prints
// a Markdown table of targets and measurements, and can write them as JSON.
//
// Most phases run with no quiet period, no minimum interval and no limit on restarts, so that they show KICK's own work. The
// phase "defaults" measures changes with the defaults of the chart and the policy, and so do all phases of -growth.
//
// Only one namespace and one consumer of the shared ConfigMap are created through the API. The rest are copies of their entries in etcd.
//
// Request counts come from the API server's audit log. Times depend on the machine: no test asserts them, and their targets grow
// where the reference client is slow in the same run.
package main
