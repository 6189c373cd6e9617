// Package timeouts finds what has run out of time: leases, silent nodes, the wait of unstable nodes, jobs past their deadline, finished jobs
// past their retention, and attempts that must stop. Each function takes the known facts and reads no clock.
//
// Package fsm checks each deadline again when it applies the command. So a renewal in the same entry saves its lease.
package timeouts
