package blocks

import "os"

// isOwnedByUser is true, because each user has a temporary folder of their own.
func isOwnedByUser(os.DirEntry) bool { return true }
