// Package stalls tells a node that its machine is frozen: it is stopped again and again without notice, and hardly runs in between. The
// package does not know what follows from that. See "a frozen machine steps back" in docs/internals/laws.md.
//
// The usual cause is Modern Standby. Windows then throttles services "to no more than one second of activity every 30 seconds", and
// does not tell them (Microsoft: "Prepare software for modern standby", and "Desktop Activity Moderator").
//
// Stalls are measured by Clock.Boot. Clock.Awake counts "only time that the system is in the working state" (Microsoft: "Interrupt Time"),
// and those pages do not say whether Modern Standby is that state. So a sleep without notice is a stall too.
//
// # What does not count
//
//	one stall, however long            a sleep without notice, or a paused virtual machine
//	a few short stalls                 a machine that swaps for a while
//	an announced sleep                 the node has handed over already, and must work at once when it wakes
package stalls
