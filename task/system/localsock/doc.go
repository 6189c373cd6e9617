// Package localsock connects the processes of one user on one machine through a path in a private folder.
//
// The path is a Unix socket. Windows before version 1803 and Wine have none. There the path is a file that names a port on the loopback
// interface and two secrets, and each end of a connection proves that it can read this file. Either way the folder decides who may connect,
// so the caller must make it private.
//
// The package does not know what the processes say to each other.
package localsock
