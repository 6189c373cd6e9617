// Package users looks up the other users that tasks may run as, and checks their rights in the node's folders.
//
// A task that runs as the node's own user can open the node's admin socket and read its key. A node that runs as root can therefore run
// tasks as other users, but only as those that its command line names. For such a task, root itself writes only to folders that the user
// cannot write to. Everything else is done by a process with the rights of that user (package preflight).
package users
