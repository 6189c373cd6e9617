// Package api is the HTTP API of a node (transport/api.go lists it): what a person's commands, the dashboard and scripts ask.
//
// It owns the routes, their validation and their error messages. It contains no rules of the ledger and no decisions of the leader. It
// knows who is calling (WithBy, WithClient), but not how a connection was secured or where a peer is. contract.go declares what it needs
// from the node.
//
//	request ─ServeHTTP─> serve ─> route ─here───> handler            this machine's own affairs, streams
//	                     (who,     ├────read───> leads here?  handler on the applied state
//	                     limits)   │             else forward; no leader: own copy, with HeaderStale
//	                               └────write──> leads here?  handler proposes, waits for the commit
//	                                             else forward; no leader: again until the caller's time is over
//	member ─ServeForwarded─> the same routes, once: a forwarded request is never passed on again
//
// Type API does every step before the handler. API.routes lists every route with its role, parameters and limits. The handlers belong to
// small types, one for each noun: jobHandlers, queueHandlers, nodeHandlers, …. They know no connection, no role and no other member's
// address, and reach the ledger through ledgerAccess.
//
// The reasons why a job does not run come from package plan (plan.Explain, plan.Fits), so they match the placement rules. The API adds only
// details, such as how long a machine has been silent.
//
// # What fails
//
//	the leader goes while it writes   the outcome is unknown: the request is repeated with its request id, which does it once
//	no leader                         reads answer from this member's copy and say how old it is, but never "not found": what is
//	                                  not in an old copy may exist. Writes wait, then say which voters are missing
//	no copy here (plain worker)       then nothing can be answered without a leader
//	the machine with a log is off     the problem names it and brings the tail that the ledger has
//	a hostile caller                  bodies, pages, streams and waits are bounded; a panic is one answer 500 and one log line
//	a slow caller                     nothing is held while a reply is written: views are built first, events are read from files
package api
