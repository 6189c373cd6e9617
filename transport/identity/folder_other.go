//go:build !windows

package identity

import "errors"

// restrictFolder does nothing on Unix, where the folder is created with mode 0700.
func restrictFolder(string) error { return nil }

// accessTo fails on Unix, which has no such access lists.
func accessTo(string) (folderAccess, error) { return folderAccess{}, errors.ErrUnsupported }
