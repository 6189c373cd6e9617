// Package alerts decides which problems of a cluster become alerts, and which messages about them are due. It takes the leader's view of
// the cluster and returns commands for the ledger. The leader sends a message only after committing its command.
//
//   - rules.go lists the rules. machines.go, jobs.go and notes.go implement them.
//   - tally.go counts recent events for the rules about rates.
//   - watch.go opens, updates and closes alerts.
//   - messages.go groups alerts into messages, and handles reminders and silences.
//
// Most rules examine the current ledger instead of past events. So a new leader finds the same problems as the previous one, and an alert
// closes once its cause is gone.
//
// The package reads no clock, and does not know how messages are delivered (package notify).
package alerts
