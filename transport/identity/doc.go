// Package identity defines the identities of nodes, clients and clusters, and verifies their certificates.
//
// It manages keys, certificates, the cluster's certificate authority, join tokens, pairing codes, and the files that store them. It opens no
// network connections.
//
//   - A power cut while an identity is saved leaves the old or the new one, never half of each.
//   - A copied data folder is refused when it is loaded: two nodes under one id would both hold its leases.
//   - Certificates never expire, so a wrong clock does not affect them. Access is revoked by removing the node from the cluster.
package identity
