// Package power keeps this machine awake while tasks run, reports when it goes to sleep, and knows whether it runs on battery. It
// also has the system's means to wake the machine and to put it to sleep (Waking).
//
// It uses systemd-logind on Linux, caffeinate, pmset and IOKit on macOS, and SetThreadExecutionState and power notifications on Windows.
// It knows no jobs or leases: the caller says when tasks run, and what to do before the machine sleeps.
//
// # When something fails
//
//	no systemd-logind  the machine is not kept awake; Awake.State says why, and lanjobs tries again after a minute
//	the node crashes   its locks end with the process; the next start takes them again
//	the helper dies    a Mac's helper is started again after a minute; until then there are no sleep notices
//	no sleep notices   the node notices a sleep only after waking, by its clocks; until then tasks are stopped by the deadlines of their leases
//
// # Inhibitor and warning
//
// The worker tells Awake whether tasks are running. Awake then takes the system's sleep inhibitor, if the owner's policy and the battery
// allow it. The node holds the inhibitor, not the guard. WatchSleep receives the warning before a sleep from logind or Windows, and on
// macOS from a helper process that calls IOKit. logind also warns before a shutdown.
package power
