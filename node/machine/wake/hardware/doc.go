// Package hardware implements wake.Machine for a machine with --wake auto. It keeps the alarm set, knows whether lanjobs has woken the
// machine, and puts it back to sleep.
//
// It knows no jobs, schedules or votes: package wake says when the machine is needed. Package power has the means of each system.
//
// # Who woke the machine
//
// No system tells an ordinary user reliably why it has woken, so the order of events decides. lanjobs has woken the machine if a sleep
// ends as its alarm rings, or soon after a member has begun to send packets. An alarm or a packet that finds the machine awake means nothing.
// A dark wake of a Mac counts as a part of its sleep: an alarm or a packet ends it, and keeping the Mac awake then wakes it fully.
//
// # When something fails
//
//	the node restarts                 it forgets who woke the machine, which stays awake
//	the system cannot say who uses it the machine stays awake
//	the system refuses the sleep      it is asked again after a minute
//	the sleep begins and fails        that is a waking by somebody else, so the machine stays awake, unless a member has just called it
//	the alarm cannot be set           SetAlarm returns why, and its caller tries again
package hardware
