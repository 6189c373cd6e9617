package filestore

import "os"

// onlyName returns false, so that results are copied: Windows cannot sync a file that is open for reading.
func onlyName(*os.File, string) bool { return false }
