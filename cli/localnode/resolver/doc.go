// Package resolver looks up host names in a helper process, so that a process of lanjobs on a Mac can start programs safely.
//
// getaddrinfo loads Apple's libnetwork (Libinfo, si_getaddrinfo.c), which from then on runs code in the child of every fork. On macOS 26 that
// code can spin for ever, and Go starts each program with fork. So the name leaves the process, not the programs: os/exec works as everywhere
// else, and libraries that dial by name are covered too.
//
// Go's own resolver cannot replace the system's, because it knows neither .local names nor the domains of a VPN. Here it only reads
// /etc/hosts and asks its questions over a pipe within the process. The helper answers them with getaddrinfo, and starts nothing.
//
// # When something fails
//
//	the helper hangs                     it is killed, and the lookup fails
//	it cannot start, or prints nonsense  this process looks the name up itself, and lanjobs doctor says so
package resolver
