package filestore

import "os"

// isOnlyLink always returns false, so that files are copied instead of hard-linked. Windows cannot sync a file that is open for
// reading.
func isOnlyLink(*os.File, string) bool { return false }

// PlainFile is a flag that only saves work on Unix.
const PlainFile = 0

func rename(from, to string) error { return os.Rename(from, to) }
