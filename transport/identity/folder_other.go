//go:build !windows

package identity

// restrictFolder does nothing on Unix, where the folder is created with mode 0700.
func restrictFolder(string) error { return nil }

// SharedWith returns nothing on Unix, where the doctor checks the file modes instead.
func SharedWith(string) []string { return nil }
