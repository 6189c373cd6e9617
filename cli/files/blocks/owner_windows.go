package blocks

import "os"

// isMine is true, because each user has a temporary folder of their own.
func isMine(os.DirEntry) bool { return true }
