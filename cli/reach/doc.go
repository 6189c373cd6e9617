// Package reach finds the node or cluster that a command is about, and sends requests to it.
//
// It owns the choice between the node of this machine and a login, the files of logins, and the retries while a cluster elects a leader. It
// must not know commands, nor start a node.
//
//	no node here      the request fails with ErrNoNode, and with what a person can do about it
//	no leader         a write is repeated with its request id for 30 s, a read for 5 s
//	node goes away    the same; a login never takes the place of a node that has answered
package reach
