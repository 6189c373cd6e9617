// Package guard implements the guard, the process that starts all tasks of a node. Tasks keep running when the node restarts or crashes.
// The guard stops each one at its deadline by itself, and keeps output and results on disk until a node has fetched them.
//
// It owns the processes of the attempts, the journal of what it started, and the messages between node and guard. It knows no jobs, leases
// or network: the node tells it what to start, and until when.
//
// # States of an attempt
//
//	(in the slot queue →) starting → running → stopping (SIGTERM was sent, SIGKILL follows at a fixed time) → killed → ended → forgotten
//
// A running attempt may be frozen. It is thawed before SIGTERM, and the deadlines of its lease go on. A hold is a short freeze for
// checkpoint_every, which ends by itself if the node dies or hangs (look.go).
//
// If there are several reasons to stop, the first one is reported. An attempt has ended when its command has exited, all its other
// processes are killed, and its log is complete. It never waits for a pipe that an unrelated process holds open.
//
// # Whose process it is
//
// A process belongs to an attempt if it descends from the command, is in its session or control group, or has inherited its mark or its tag
// (package process). An orphan with none of these may belong to any attempt that ran when it began. It is killed when the last of them ends,
// and named in no log (search_unix.go).
//
// Some processes do not end with the command. After a success, all programs of its session get its stop_grace, except for helpers such as
// sleep. Exit.CutWork names those that need longer, or that a stop has reached meanwhile. After a failure they get at most five seconds, in
// which a reader of its output can pass on the cause (leftwork.go). After a stop, the programs that handle SIGTERM get the stop_grace, except
// on Windows (grace_unix.go). There the job object takes the place of the session, and only a list tells daemons from work.
// Shared agents such as gpg-agent may be serving other tasks, also of other guards, so the node kills them once it runs no task.
//
// # Survivors
//
// A process survives SIGKILL if it hangs in the kernel, or if it belongs to another user, as under sudo. A control group kills the second
// kind too. The attempt ends five seconds after the kill and names its survivors. No other attempt adopts them, or any orphan that the guard
// may not kill. After a stop, Exit.Unkillable has the survivors that descended from the command at SIGTERM, with their later children. A
// daemon that the command had left before is not among them (survivors_unix.go).
//
// # Goroutines
//
// One goroutine starts a command and waits for its end (spawn.go). It reads the first output too; if the command outlasts that, each pipe
// gets a reader. One loop enforces all deadlines (poll.go), and never touches a disk.
//
// # Very short attempts
//
// They arrive before they have a slot, and wait in the slot queue (slotqueue.go). The guard starts each when another ends, and reports
// several ends in one write. Their log needs no file: it goes to the node with the end. All other attempts start at once.
//
// Guard and runner keep each of these optimisations because `run -k` with 1,500 times echo loses that much of its rate without it
// (make compare ROWS=ordered TURNS=21; good to about 3 points):
//
//	22 %  the guard reports the ends of short attempts in groups
//	17 %  a short task passes its empty directory and its socket on to the next
//	10 %  one goroutine starts a short task, reads its output, and starts the next
//	 8 %  a group of waiting shards is prepared together
//	 8 %  that group looks for its program only once
//	 8 %  one listing of a folder tells which files of many attempts must be removed
//	 7 %  short logs share a file, the pack
//	 6 %  the node's timers may be half a millisecond late
//	 5 %  the guard collects its garbage less often
//
// # The owner comes first
//
// A command starts with nice 10 and, on Linux, with a raised score for the out-of-memory killer (package process). There, a task that has
// run for a second and computes also gets nice 10 for the autogroups of its sessions (priority.go). A stop takes that back, because beside a
// busy program the task would need five times as long for its last checkpoint. So does the approach of a time limit. Without root, each
// change takes 100 ms.
//
// # Programs that live on
//
// A command with Launch.LeaveRunning has a guard and a watcher of its own. After its success, its other programs wait: they stay under the
// lease and the kill timer while the node saves the results and reports. OpDisown says that the cluster has accepted the success. The guard
// then exits without killing anything, so that no later fault of lanjobs can reach the programs. Any other end of the wait kills them
// (leftovers.go).
//
// # Other versions
//
// A guard finishes its tasks after an upgrade or the way back, so every node must understand every guard. Messages and the journal are the
// JSON of encoding/json. Ops and fields are only added, and both sides skip those that they do not know. Hello says what a guard can do.
//
// # When something fails
//
//	the node dies or hangs   tasks keep running; each is stopped at its own deadline, or at once with Config.EndsWithNode
//	the guard hangs          on Linux the kernel continues it if it is stopped, or else kills it and all tasks when a lease ends (killtimer.go)
//	the guard dies           its parent kills all processes of the tasks (package watcher), and so does the node
//	                         output of the last 100 ms may be lost, if it was the first of its task
//	both die                 the watcher still kills them
//	memory runs out          the attempt of which the kernel has killed a process fails, and says whose limit it was (memory.go)
//	the machine sleeps       deadlines include sleep: tasks past their deadline are killed within 250 ms of waking
//	the reader is slow       the task blocks on its pipe; it is still stopped in time, and its end is reported at once
//	a disk hangs             no task starts, because the journal must have it first; running tasks are still stopped in time
package guard
