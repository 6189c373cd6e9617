// Package recovery revives a cluster that has lost a majority of its voters, from a surviving machine (Survey, Begin), from the
// intact part of a damaged log (FindDamage) or from a backup (Restore).
//
// All ways change the data folder of a stopped node, and start a new generation of the cluster with that node as the only voter. They run
// only at a user's request.
//
// On failures:
//
//   - If a step fails before the identity file is saved, the new generation does not take effect.
//   - If the old machines come back, they join the new generation or stop (see package generations).
//   - Restore and others refuse to move a data folder aside while it has an only copy (CheckOnlyCopies), unless the user forces them.
//   - A backup may contain access that was revoked later, so Restore removes tokens, clients and the machines that the user lists.
package recovery
