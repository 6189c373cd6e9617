package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncData flushes a file's data but not its timestamps, which would wait for the file system's journal.
func syncData(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }
