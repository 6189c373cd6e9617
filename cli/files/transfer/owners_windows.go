package transfer

import (
	"io/fs"
	"os"
)

// copyOwnership does nothing: on Windows, a new file inherits the rights of its folder.
func copyOwnership(*os.Root, string, fs.FileInfo) error { return nil }

// deviceOf returns 0, because Windows syncs each file alone, whatever its file system.
func deviceOf(fs.FileInfo) uint64 { return 0 }
