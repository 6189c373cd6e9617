// Package host starts and stops the node of this machine, for commands that need one.
//
// The node runs as a background process or as a service. If it does not respond within 15 s after the start, the error shows the end of its
// log.
package host
