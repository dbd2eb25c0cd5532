// Package generator draws random histories with the library rapid, and plays them against KICK.
//
// [New] draws a cluster, and [Generator.Play] its steps. Each step is an action, such as a write to a Secret or a crash of the leader.
// The method commonActions lists the actions of all histories. The method features lists those that only some histories have. After the
// last step, the faults stop and the gates open, so that the judge can require that every change has arrived.
//
// A clean history has no excuse for a broken promise. A hostile history also has hazards, which are documented limits of KICK.
//
// Adding a draw from rapid gives every seed another history, so a failing seed replays only on the commit at which it failed.
// Draw from the field Generator.extraDraws to leave the other draws of a seed as they are.
package generator
