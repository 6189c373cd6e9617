// Package nodeadmin implements the commands that manage the local node: init, join, leave, serve, stop, restart, service, backup and recover.
//
// A command that fails half-way leaves the node unchanged, or says what has changed and how to continue.
package nodeadmin
