// Package alerts decides which problems a cluster has that a person should know about, and which messages about them are due. It is pure, like
// package plan: it takes what the leader knows and returns commands for the ledger. The leader commits them, and sends a message only after
// that (leader/alerts.go).
//
//	rules.go      the table of rules; machines.go, jobs.go and notes.go find their problems and write the sentences
//	tally.go      counts recent events, for the few rules about rates
//	watch.go      compares the problems with the alerts in the ledger: which open, change and close
//	messages.go   who has to hear of them: groups, recoveries, reminders, silences
//
// Most rules look at the ledger as it is, not at what has happened. So a new leader finds the same problems as the last one, and a problem
// ends by itself once its cause is gone. Sentences come from package why wherever a job or a machine is explained.
//
// It must not know how a message reaches a person (package notify), and it reads no clock.
package alerts
