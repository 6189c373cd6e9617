//go:build !darwin

package transport

// setNoWake has nothing to do: only macOS decides for each socket whether its packets wake the machine.
func setNoWake(uintptr) error { return nil }
