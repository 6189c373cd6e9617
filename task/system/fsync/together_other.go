//go:build !linux

package fsync

import (
	"errors"
	"os"
)

// syncTogether is not supported: only Linux can sync one file system and wait for that.
func syncTogether([]*os.File) error { return errors.ErrUnsupported }
