// Package runner runs attempts on this machine. It starts the command of a shard, stores its output, serves the task's endpoint, and makes
// sure that none of its processes outlives the lease.
//
// It is the node's side of an attempt, and connects the packages below it. It knows nothing of Raft, of the network, or why a lease was
// granted. It gets an assignment, a spec and deadlines on the boot clock, and returns how the attempt ended.
//
// Before the start:
//
//	preflight    finds the directory, environment and program of a command, with the rights of its user
//	workspace    the private directory of an attempt whose files travel: its inputs and results
//	sent         which files in a workdir lanjobs has written
//	setupcache   the folders that setup scripts have made
//	permit       the scheduled lines that the owner of a node with --run-as has typed
//
// Running a task, and ending it in time:
//
//	guard        the process that runs tasks, obeys deadlines, and outlives the node
//	killtimer    the timers and pipes with which Linux kills the tasks of a guard that cannot run
//	watcher      the guard's parent, which kills all tasks if the guard dies
//	container    docker and podman, and the two processes that end a container with its lease; podmantest has a real podman for tests
//
// What a running task uses:
//
//	endpoint     answers its requests
//	autosave     saves its checkpoint_files without a request
//	batch        hands it its items, one by one
//	feed         gives it a file as its standard input
//	output       what it prints: written, read, searched, copied to a second machine, and removed when space is short
//	mask         hides its secrets wherever lanjobs quotes it
//
// The packages files, process, cgroup and users have the runner's folder, and the processes, control groups and users of this machine.
// Package others finds the programs that run beside lanjobs, and their load.
//
// # Two processes
//
//	node                                      guard (same binary, own session, one per node and binary)
//	  Runner: env, files, endpoint, exits  ⇄    starts commands, reads their output, kills them at their deadlines
//	  kills late if the guard hangs             keeps a journal of what it started and how it ended
//
// A node that runs as root has one more process for each other user that tasks run as (package preflight). That process accesses all places
// that the user can name or write to.
//
// All commands are children of the guard, so they keep running when the node is killed, frozen or upgraded. Node and guard talk over a
// unix socket in the runner's folder. Deadlines are absolute times of the boot clock.
//
// # States of an attempt, seen from the node
//
//	Start ──► preparing ──► handed ──► running ──► ended ──► (Forget) gone
//	              │            │          │  ▲        ▲
//	              │            │          │  └ Extend │
//	              │            │          └─ Stop ────┤  LANJOBS_STOP written, SIGTERM, SIGKILL after the grace period
//	              └────────────┴──────────────────────┘  cannot be started, lease expired, or stopped before it started;
//	                                                     unmet: this machine lacks a path or program that the stage needs
//
// An attempt from Enqueue is prepared and handed like any other, but the guard starts it only when a slot is free (slotqueue.go).
//
// An exec takes its working directory, user and PATH from the record of a running attempt, and is stopped soon after that has ended (exec.go).
//
// If the stage has a setup script, preparing includes its run or the wait for it (setuprun.go). If it has an image, preparing includes the
// pull and the start of a container, and the guard's command is a stand-in for it (containers.go, package container).
//
// # When something fails
//
//	node killed        tasks keep running; the guard stops each one at its own deadline. The restarted node takes the tasks over,
//	                   and reports those that ended in the meantime.
//	node frozen        as above; the guard stops tasks at deadlines and timeouts by itself.
//	guard killed       the kernel kills the commands (parent-death signal), the node kills the processes that they started. The attempts end
//	                   as guard_died, and the next start makes a new guard.
//	guard frozen       the node kills tasks that reach their deadline, and reports their end. If the guard does not start an attempt within
//	                   10 s, its lease is no longer extended, so it expires before another machine may run the shard.
//	                   Linux continues a stopped guard in time. It kills one that still cannot run when a lease ends (package killtimer),
//	                   also if the node is frozen too. All its attempts then end as lease_lost.
//	guard frozen and   the restarted node reads the deadlines from disk, and kills tasks that are past theirs before it asks the guard.
//	node killed
//	both frozen, sleep all tasks with an expired lease are dead within 250 ms of the wake-up: the boot clock includes sleep.
//	both killed        the guard's parent kills all tasks (package watcher). The next Open kills any that remain, by control group or by the
//	                   mark in their environment, and reports the attempts as ended.
//	upgrade            a new binary starts its own guard; the old one finishes its tasks and exits.
//	a share hangs      if a directory, program or env file is on a network share that hangs, attempts that need it wait 10 s. Then they end
//	                   as unmet, or as start_failed with Outcome.Lacks if the stage does not list it. Repeated attempts block only one thread.
//	hung task          with stall_timeout the guard stops a task that was silent for that time, even without a node.
//	slow reader        if a reader needs all output, the task is paused while its log is full. A reader that is silent for 30 s is gone.
//	disk full          output is dropped and the log says so; Start fails; running tasks keep running.
//	disk hangs         no task starts, because the journal must have it first; running tasks are still stopped in time.
//	power cut          ends the tasks too; only the folders of setup scripts must survive it, so nothing else is synced.
//	unkillable process the attempt ends after 5 s with a message that names the process; the guard keeps trying to kill it. If a stop has
//	                   left a program of another user, the job gets a warning, and the task does not start here again while that runs
//	                   (survivors.go).
//
// # What a command gets
//
// An empty stdin (but see package feed), a lower priority than the node, default signal handlers, a session of its own, and exactly the
// environment that package preflight builds. `run` is written to a file and passed to the shell of the stage, by default a strict one
// (strictshell.go). `command` is started without a shell: its arguments arrive byte for byte, after ${NAME} was replaced where NAME is a
// variable of the task. Its resources are limited if the job states them and the machine supports it (package cgroup).
// When the first process of the command ends, its other programs get time to finish (leftwork.go). Then they are killed, unless the stage has
// leave_running (leftovers.go). What exit code 0 proves after a stop is decided in stop.go.
package runner
