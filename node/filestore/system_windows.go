package filestore

import "os"

// isOnlyLink returns false, so that results are copied: Windows cannot sync a file that is open for reading.
func isOnlyLink(*os.File, string) bool { return false }
