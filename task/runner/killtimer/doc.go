// Package killtimer lets the kernel of Linux end the tasks of a guard that does not get to run, for example because the machine is out of
// memory. A timer kills the guard when a lease ends, and its death kills the process groups that are attached to the timer.
// See "no task outlives its lease" in docs/internals/laws.md. The package knows deadlines and process groups, but no attempts.
//
// # Timers
//
// A Timer consists of three POSIX timers. The guard moves them whenever it checks the deadlines. So they fire only if it has not run in time.
//
//	signal    when                              clock       why
//	SIGCONT   shortly before the next deadline  with sleep  a stopped guard goes on, reads the renewals, and ends only what it must
//	SIGKILL   at the end of the first lease     no sleep    after a sleep, the guard lives on for the tasks whose leases still hold
//	SIGKILL   at the end of the last lease      with sleep  after a sleep that has outlasted all leases, no task waits for the guard
//
// The times are absolute, so a guard that is held up while it sets a timer does not delay it.
//
// # Attached groups
//
// For each attached process group, the guard holds both ends of a pipe. With O_ASYNC, F_SETOWN and F_SETSIG, the kernel sends SIGKILL to
// the group when one end closes, as it does when the guard dies. The kernel remembers the group and not its number, so a reused pid is
// never hit.
//
// # When something fails
//
//	no timer can be made          Open returns an error, and the guard goes on without a kill timer
//	a group is not attached       the kernel kills only the command itself; the watcher kills the rest (package watcher)
//	a thread of the guard hangs   if SIGKILL cannot end it, as on a frozen file system, the pipes stay open until the thread returns
//
// macOS and Windows have no such timers. There, the Timer is nil.
package killtimer
