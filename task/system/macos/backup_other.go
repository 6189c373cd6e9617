//go:build !darwin

package macos

func setAttribute(string, string, []byte) error { return nil }
