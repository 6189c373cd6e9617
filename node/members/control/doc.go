// Package control finds the cluster's leader and sends calls to it. The worker, the API and the join and login handlers use it.
//
// A member that runs Raft knows the leader. Other nodes ask the members that probably do, and cache the answer until a call to that leader fails.
//
// On failures:
//
//   - If the leader changes, pending calls to the old leader are cancelled, because it may never respond.
//   - If there is no leader, calls fail with task.ErrNoLeader, and the caller retries.
//   - If this node was removed, calls fail with the refusal that a member has sent.
package control
