// Package judge checks sixteen promises about the outcome of a history. It reads only the trace that the simulator has written, and
// imports nothing of KICK. It predicts none of KICK's steps, and no message of KICK excuses anything.
//
//	Promise           File         In short
//	No loss           content.go   At the end, every container has the current content.
//	True success      content.go   A reported success is true.
//	Sound Pods        pods.go      No restart succeeds, and no trial passes, with a broken Pod in place of a healthy one.
//	True exit         exit.go      An exit code of 0 is true.
//	Live readers      readers.go   No exit code of 0 comes while a reader of the new value has no live Pod.
//	Due exit          pipeline.go  A good rotation gets its exit code of 0.
//	Gate              gate.go      Every rule was open at each restart.
//	Limits            limits.go    No more rollouts run than a limit allows.
//	Canary            canary.go    A second workload gets content only after a Pod has stayed ready with it.
//	On time           progress.go  A restart that nothing blocks begins within MaxDelay.
//	Followers         progress.go  Good content reaches every healthy workload under a canary policy.
//	Way out           progress.go  One proceed frees the followers of a canary that has failed or never starts.
//	Economy           economy.go   Every restart has a cause of its own.
//	Safe advice       advice.go    Advice to replace ready Pods, or to override, names what speaks against it, and nothing else.
//	No silent outage  outages.go   A workload that is down is reported, and one that serves is not.
//	Quiet             quiet.go     KICK writes nothing at rest, and never shows a value.
//
// The only excuse is a Hazard, which the simulator notes when it injects a documented limitation of KICK. Clean histories have none.
// README.md has the exact conditions of each promise.
package judge
