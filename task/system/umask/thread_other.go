//go:build unix && !linux

package umask

// separateThread reports false, because all threads share one umask.
var separateThread = func() bool { return false }
