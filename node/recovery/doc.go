// Package recovery brings a cluster back after too many of its machines were lost: from what one survivor has (Survey, Begin), or from a
// backup (Restore).
//
// Both work on the data folder of a node that does not run, and begin a new generation of the cluster, with this machine as the only voter. A
// person decides; nothing here happens by itself.
//
// What happens on failures:
//
//	anything fails before the identity is saved  nothing has changed: the new generation counts from then on
//	the old machines come back                   they join the new generation, or stop (see package node)
//	the backup has revoked access                tokens, clients and named machines are removed before the first start
package recovery
