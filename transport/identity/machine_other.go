//go:build !linux && !darwin && !windows

package identity

// machineID returns "" on this system, so only gossip can detect a data folder that was copied from another machine.
func machineID() string { return "" }
