//go:build !darwin

package host

// withFileCache adds nothing, because the system counts its cache as available.
func withFileCache(available uint64) (uint64, error) { return available, nil }
