// Package fsync makes changes to a folder survive a power cut.
package fsync

import (
	"os"
	"runtime"
)

// Dir writes the names in a folder to the disk, so that new, renamed and removed files stay so. On Windows it does nothing: there is no
// such call, and NTFS logs these changes by itself.
func Dir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return d.Sync()
}
