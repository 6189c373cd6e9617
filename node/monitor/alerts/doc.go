// Package alerts decides which problems of a cluster become alerts, and which messages about them are due. It takes the leader's view of
// the cluster and returns commands for the ledger. The leader sends a message only after committing its command.
//
//   - rules.go lists the rules. machines.go, classroom.go, rejoin.go, jobs.go, failures.go, cleanup.go, files.go, waitingfiles.go,
//     repairs.go and notes.go implement them.
//   - schedulehealth.go judges each schedule by its outcome, and overdue.go, stillruns.go and missed.go report the result. stalls.go
//     keeps that to one alert for each schedule. stillness.go measures for how long a run has stood still, progress.go says what ends
//     that time, and excuses.go which time does not count.
//   - tally.go counts recent events for the rules about rates.
//   - watch.go opens, updates and closes alerts.
//   - messages.go groups alerts into messages, handles reminders and silences, and chooses what a watchdog hears.
//
// Most rules examine the current ledger instead of past events. So a new leader finds the same problems as the previous one, and an alert
// closes once its cause is gone. A rule that can no longer see a cause keeps the alert (scan.keep), or closes it in silence (scan.forget).
//
// The package reads no clock, and does not know how messages are delivered (package notify).
//
// # Rules
//
//   - The ledger keeps two extra facts for the rules, because old jobs are deleted: which job names are failing (fsm.Alerts.Failing), and
//     why a schedule skipped its last run.
//   - A schedule has one alert at a time for its lack of success. job_failed goes first, then an alert that is already open.
//   - For how long a run has stood still, or a watched file has waited, is only in the leader's memory. A new leader starts that time
//     anew.
//   - Only rates come from events. Every member counts them in memory, so a new leader knows the minutes before its election. Jobs that
//     have failed are left out of the rates: one broken job is one message.
//   - What is stuck has one rule for each cause, so that a person can turn one of them into a message.
//   - A machine that is off for more than a fifth of its time raises no alert, and machines_below is off by default. An alert for a PC that
//     is switched off every evening would teach people to ignore alerts.
//   - There is no rule for an unconfirmed lease (it ends after 30 s), for "one more failure stops the cluster" (a silent voter loses its
//     vote after a minute), or for an old backup (a backup works without a leader, so it cannot be recorded).
//   - Alert texts contain no durations. They are stored in the ledger and would become stale. Alert.Since gives the start.
//
// # Messages
//
//   - A message is sent after its fsm.StartNotification is committed. A replaced leader cannot commit, so it sends nothing. The next leader
//     resends unconfirmed messages under the same id.
//   - Each alert records which channels were told, so the ledger alone determines which messages are due.
//   - A failed message is retried for a day, to outlast a broken router. From the third failed try on, other members try too, because the
//     leader may be the one machine without internet.
//   - "No leader" cannot be committed. The machines with a copy of the ledger take turns to send that message, and first ask each other
//     whether it was sent (node/noleaderalert.go). The next leader records the outage and reports its end.
package alerts
