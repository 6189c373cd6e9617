// Package wakeplan decides which machines must be awake. Package wake carries the decisions out. This package reads no clock and sends nothing.
//
//   - wake.go chooses the machines that get Wake-on-LAN packets: for waiting shards, for a run, or for their vote.
//   - alarm.go finds the scheduled runs for which a machine sets its alarm.
//   - holders.go finds the machines that have a file for which a shard waits.
//   - backoff.go delays the waking of a machine that does not stay awake for its task.
//   - rest.go decides when a woken machine may sleep again.
//
// The package has no rules of placement. It asks package plan what would start if a machine were awake, so no machine is woken for
// shards that it would not get. See "only work wakes a machine" in docs/internals/laws.md.
package wakeplan
