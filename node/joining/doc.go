// Package joining makes the node of a data folder a member of a cluster: of a new one (CreateCluster), of an existing one by a token or a code
// (WithToken, WithCode), or of its own again after its log was lost (Again). It also finds clusters on the local network.
//
// The node does not run meanwhile. Its previous data is set aside, since an id is never used again with an empty log.
//
// What happens on failures:
//
//	the machine could not start as a member   nobody is asked, and the token stays good
//	the cluster refuses or does not answer    nothing has changed here
//	the program ends half-way                 the identity, written last, makes the membership count
package joining
