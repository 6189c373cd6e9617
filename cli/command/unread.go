package command

import (
	"io"
	"os"
)

// HasUnread reports whether data waits, or may still come, on standard input. It neither blocks nor takes any of it, because a shell loop around this command
// may be reading the same input. A file of which such a loop has read a part does not count.
func (in *Input) HasUnread() bool {
	f, isFile := in.Stdin.(*os.File)
	if !isFile || in.TTY {
		return false
	}
	info, err := f.Stat()
	switch {
	case err != nil:
		return false
	case info.Mode().IsRegular():
		at, err := f.Seek(0, io.SeekCurrent)
		return err == nil && at == 0 && info.Size() > 0
	}
	return info.Mode()&os.ModeNamedPipe != 0 && !pipeHasEnded(f)
}
