// Package watcher kills the processes of all tasks when their guard dies, also if the node has died with it. See "no task outlives its lease"
// in docs/internals/laws.md. It knows no leases, and nothing of attempts but their processes.
//
// The watcher is the parent of the guard. It is a /bin/sh with a command line that does not say lanjobs, so a kill of everything with that
// name or program misses it. It sleeps until the guard fails, and then becomes this program again to kill what is left (Sweep).
//
//	Linux     the watcher is a subreaper: all processes of the dead guard become its descendants, whatever their session or environment
//	macOS     has no subreapers, so the guard keeps a SessionList of its tasks' sessions in a file that the watcher shares
//	Windows   needs no watcher: the kernel closes the guard's job objects, and kills the processes in them
//
// # When something fails
//
//	the program is replaced   Linux sweeps with the old one, which the watcher keeps open; macOS with the new one
//	the watcher is killed     the guard goes on without one, as it does without a /bin/sh; if it dies too, the node kills what is left
package watcher
