// Package worker holds the leases of one node: it asks the leader for work, runs the work through a Runner, renews the leases, stops tasks
// whose leases have run out, and reports every end to the leader until the leader acknowledges it.
//
// It reaches the leader only through Control, and processes only through Runner. It must not know which node is the leader or how grants
// are decided. It measures leases with this machine's boot clock and never reads the time of day.
//
// # One attempt
//
//	            answer to a poll
//	                │ admit (declined if the node is stopping or going to sleep)
//	                v
//	             queued ──────────── no slot until its first lease has ended ──────> dropped
//	                │ slot free
//	                v
//	            preparing  spec fetched or cached
//	                │
//	  MustRenew, or │ less than half of the usable lease left
//	     ┌──────────┤
//	     v          │ first lease fresh (counted from before the poll was written)
//	confirming      │
//	     │ renewal  │
//	     │ acked    │                      lease lost: killed without grace,
//	     └──────────┤                      and from then on the lease is not renewed
//	                v                                      ^
//	            starting ──> running ──────────────────────┘
//	                │           │ Term: SIGTERM   Kill: SIGKILL   order: SIGTERM, grace, SIGKILL
//	                v           v
//	              exit: the slot is free, the report is in the outbox
//	                │ acknowledged: accepted, or refused as stale
//	                v
//	              gone: Runner.Forget, after the fileSaver has stored the files of a cancelled task
//
// An attempt that the leader has assigned early leaves the queue without a free slot, and waits in the guard's slot queue (prefetch.go).
// The worker then counts it as running. It starts or is given back before its first renewal is due.
//
// # Parts
//
//	leaseTable   tracks the attempts and their deadlines, and decides which to start and stop
//	renewals     tracks the renewal requests in flight
//	leaderLink   tracks whether the node is registered and the leader is reachable
//	outbox       holds the reports that the leader has not acknowledged
//
//	session      registers the node and asks for new work with one long poll        (one goroutine)
//	starter      gives queued attempts their slots, fetches specs, starts           (one goroutine, and one for each start)
//	renewer      enforces deadlines first, then renews leases                       (one goroutine, and one for each request)
//	stopper      tells the runner to stop tasks
//	reporter     takes exits from the runner and sends reports in batches           (two goroutines, and at most two requests)
//	fileSaver    stores the files of cancelled tasks after their reports            (one goroutine, and one for each attempt)
//	taskBackend  answers running tasks                                              (the runner's goroutines)
//	yielder      gives way to the machine's owner: releases, freezes and thaws      (one goroutine)
//	logCopier    sends the output of tasks to a second machine                      (one goroutine)
//
// The first four parts hold state and do no I/O. No mutex is held during a call to Control, Runner or Store.
//
// # Files
//
//	the Worker        worker.go, interfaces.go (Control, Runner, Store), limits.go (constants), signals.go (wake-ups and timeouts)
//	state             attempt.go, lease.go, leasetable.go, leaderlink.go
//	getting work      session.go, starter.go, speccache.go, prefetch.go
//	running tasks     renewals.go, renewer.go, stopper.go, timelimits.go, taskbackend.go
//	reports           reporter.go, outbox.go, reportstore.go, filesaver.go
//	copies of logs    logcopy.go (in the background), awaitedlogs.go (before the report)
//	the node stops    shutdown.go, keeprunning.go (which tasks survive), sleep.go
//	yielding          yielder.go (the rules), yield.go (what happens to each attempt)
//
// # How long a poll waits
//
// The worker counts a new lease from the moment before it sent the long poll, because only that moment is certainly before the grant. The
// time that a poll waits at the leader therefore shortens the lease. So a poll waits for at most a quarter of the shortest lease that was
// granted in the last 10 minutes. This leaves enough of the lease to start the task without a renewal.
//
// A poll never waits for more than 10 s, because it is also the heartbeat of an idle node. Without a recent lease it waits that long. A lease
// of less than 40 s may then need a renewal before its task starts.
//
// # How reports survive a restart
//
// The guard writes an exit record for each attempt, and the runner keeps it until the leader has acknowledged the report. After a restart
// the runner delivers the exit again. So the worker does not store the report itself, which saves a disk write per attempt. The Store holds
// only facts without an exit record: deferrals, and delayed reports of attempts that never started. A power cut can lose an unacknowledged
// report, because the runner does not sync its records. The node then registers without that fence, and the shard runs again.
//
// # When something fails
//
//	leader unreachable       tasks keep running while renewals are retried; before the lease ends they get SIGTERM, then SIGKILL
//	renewal response lost    the node underestimates its lease, so a task may stop too early but never too late
//	renewal response late    the renewal counts as failed, but still extends the lease from the time of its request
//	poll response lost       the leader sends the assignments again, and the worker renews their leases before it starts them
//	machine slept or froze   within 200 ms of resuming, the worker kills tasks with expired leases and then renews the other leases
//	node killed or upgraded  the guard keeps the tasks running, and the restarted node takes them over
//	node not registered      the worker registers again with all its leases, and kills the tasks whose leases the leader rejects
//	lease rejected           the task is killed at once; its report is still sent, so that the audit log records the refusal
//	report lost              the worker retries until the leader acknowledges the report; the leader ignores duplicates
//	backup machine fails     the leader gets short output that somebody waits for, and chooses another machine
//	Store fails              the error is logged, and the report stays in memory
//	disk hangs or fails      the worker accepts no work and renews no leases, so that other machines take over
//	Run's context ends       tasks keep running, unless Leave or Shutdown has stopped them before
//
// # When the node stops
//
// A task may stop its own node: "update lanjobs everywhere" is a broadcast with parallelism 1, and other jobs do it by accident. The node
// cannot know who stopped it, only whether a restart may follow (node/departure.go). These rules hold:
//
//   - A task that cannot stop cleanly keeps running under its guard, and the restarted node takes it over (Leave). A script that restarts
//     its node continues with its next line. The last renewal sets the lease to one minute. If the node does not return, the guard stops
//     the task in time and another machine gets the shard.
//   - A task that has saved a checkpoint or handles SIGTERM (only Linux shows this) is asked to stop. It continues elsewhere
//     at once. All tasks are asked to stop if no node can take them over: when the node stays off or the machine shuts down, when the
//     node is the first process of a container, or when it runs inside `lanjobs run`.
//   - A task that is asked to stop runs again even if it exits with 0 (package runner has the exceptions). If it seems to cause that stop
//     itself three times in a row, its shard fails (fsm/stops.go).
//   - In a broadcast with parallelism, the worker delays the report for 5 s, or until the next start if the node stops meanwhile. A task
//     whose last line is reboot exits before its machine goes down. Its lease remains, so the next machine waits for up to lease.ttl until
//     this one is back. No other machine may run that shard, so its success counts even after the lease has expired (fsm/attempts.go).
//   - A shard that keeps stopping its node fails after three lost attempts with no checkpoint in between (fsm/attempts.go). An attempt
//     counts if the node or guard crashed, or if the only machine that may run the shard shut down. Sleep and network failures do not
//     count. Other tasks survive a crash of the node under their guard, so they are not blamed. The machine's own crashes are counted
//     separately (package local).
//
// # When the machine yields
//
// The leader sends the rules with each registration, and whenever a poll shows an older version. The worker stores them and checks them
// itself. Each poll says whether the machine yields and which attempts are frozen, so a lost poll or a new leader needs no repair. The
// lease of a frozen attempt is renewed like any other, and the attempt stays frozen while the node restarts.
//
// # When the machine sleeps
//
// After a warning of the system, the node transfers leadership. Meanwhile Sleep stops or keeps each attempt according to on_sleep, and
// waits for the reports. It tells the leader that the node is asleep and which leases it holds, so that the leader can free grants that
// never arrived. After that the node asks for no work.
//
// An offline node becomes online only by registering again, never through a delayed message. It then reports how long it slept
// (fsm.SetOnline).
package worker
