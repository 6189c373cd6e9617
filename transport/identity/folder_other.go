//go:build !windows

package identity

// closeFolder has nothing to do: the folder was made for its owner alone.
func closeFolder(string) error { return nil }

// SharedWith returns nothing on Unix, where the doctor checks the file modes instead.
func SharedWith(string) []string { return nil }
