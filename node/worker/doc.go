// Package worker holds the leases of one node: it asks the leader for work, runs the work through a Runner, renews the leases, stops tasks
// whose leases have run out, and reports every end to the leader until the leader acknowledges it.
//
// It knows the leader only as a Control and the processes only as a Runner. It must not know who leads, how a grant was decided, where
// another node is, or what a wall clock shows: it counts with the boot clock of one machine only.
//
// # One attempt
//
//	            answer to a poll
//	                │ admit (the agent ends, the machine sleeps: declined at once)
//	                v
//	             queued ──────────── no slot until its first lease has ended ──────> dropped
//	                │ slot free
//	                v
//	            preparing  spec fetched or cached
//	                │
//	  MustRenew, or │ less than half of the holder's share left
//	     ┌──────────┤
//	     v          │ first lease fresh (counted from before the poll was written)
//	confirming      │
//	     │ renewal  │
//	     │ acked    │                      lost, or not kept: killed without grace,
//	     └──────────┤                      and from then on the lease is not renewed
//	                v                                      ^
//	            starting ──> running ──────────────────────┘
//	                │           │ Term: SIGTERM   Kill: SIGKILL   order: SIGTERM, grace, SIGKILL
//	                v           v
//	              exit: the slot is free, the report is in the outbox
//	                │ acknowledged: accepted, or refused as stale
//	                v
//	              gone: Runner.Forget
//
// # Parts
//
//	leases    what this node holds, and until when: decides what starts and stops, and calls nobody
//	renewals  which renewal requests are on their way
//	link      whether the leader knows and answers this node
//	outbox    reports that are not acknowledged
//
//	session   registers, keeps one long poll parked, admits what it brings       (one goroutine)
//	starter   gives queued attempts their slots, fetches specs, starts           (one goroutine, and one for each start)
//	renewer   obeys deadlines first, then renews                                 (one goroutine, and one for each request)
//	stopper   carries out stops
//	reporter  takes exits from the runner and sends reports in groups            (two goroutines, and at most two requests)
//	tasks     answers running tasks                                              (the runner's goroutines)
//	copier    sends the output of tasks to a second machine                      (one goroutine)
//
// The first four hold state and decide; the others act. No mutex is held during a call to Control, Runner or Store.
//
// # How long a poll is parked
//
// The worker counts an assignment's first lease from the moment before it sent the poll, because only that moment is certainly before the
// grant. Time spent parked therefore shortens the first lease. So a poll is parked for at most a quarter of the shortest recent first
// lease. That leaves 0.8 − 0.25 of the lease, and a start without a renewal needs 0.4. The upper limit is 10 s, because the poll is also
// the heartbeat of an idle node. Before the first assignment the worker uses 5 s, which suits first leases of 20 s or more; a shorter one
// needs one renewal before the start. The worker forgets a short lease after 10 minutes, so that an idle node does not keep polling
// quickly.
//
// # Where a report lives
//
// The guard writes an exit record for each attempt, and the runner keeps it until the leader has acknowledged the report. After a restart
// the runner delivers the exit again. So the worker does not store the report itself, which saves a disk write per attempt. The Store holds
// only facts without an exit record: deferrals, and delayed reports of attempts that never started. A power cut can lose an unacknowledged
// report, because the runner does not sync its records. The node then registers without that token, and the shard runs again.
//
// # When something fails
//
//	leader gone, cut off        renewals are retried after TTL/60, /30, /15; work goes on; at Term SIGTERM, at Kill SIGKILL
//	request arrives, reply lost the lease is longer than this node believes: it stops too early, never too late
//	reply late or twice         counted from its own request; a later deadline never becomes earlier
//	slow disk at the leader     a renewal out of time counts as failed, yet its late acknowledgement still counts
//	poll reply lost             the leader misses the tokens in the next poll and sends them again with MustRenew: no start before an acknowledgement
//	machine slept, was frozen   within 200 ms of running again what lapsed is killed without grace, and then everything is renewed
//	agent killed, upgraded      the guard keeps deadlines and exits; the next agent takes them over and registers with them
//	leader does not know it     it registers again with everything that it holds; what it may not keep is killed before anything else
//	stale token anywhere        the attempt is killed without grace; its own report is still sent, to be refused and audited
//	report lost, repeated       repeated until acknowledged; the leader takes it once
//	store full, broken          logged; the report stays in memory
//	the disk hangs or fails     nothing is asked for and nothing renewed: what runs is stopped at its deadlines, and others take over
//	agent ends (Run's ctx)      nothing is stopped. Before it, Leave gives back what can stop in order and leaves the rest to the next agent for a
//	                            minute; Shutdown gives back everything
package worker
