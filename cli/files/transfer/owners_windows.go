package transfer

import (
	"io/fs"
	"os"
)

// giveOwners does nothing: on Windows, a new file inherits the rights of its folder.
func giveOwners(*os.Root, string, fs.FileInfo) error { return nil }
