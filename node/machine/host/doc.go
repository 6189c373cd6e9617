// Package host describes this machine and its load: CPUs and their speed, memory, battery, shells and network cards.
//
// Values that the system does not provide are zero. Every value comes through package reading, so a call that hangs delays no heartbeat.
package host
