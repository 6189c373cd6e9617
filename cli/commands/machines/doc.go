// Package machines implements the commands that show and manage the machines of a cluster: status, ps, ui, doctor and node.
//
// If the cluster has no leader, status shows the last state that the local node knows, and exits with code 6.
package machines
