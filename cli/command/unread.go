package command

import (
	"io"
	"os"
)

// HasUnread reports whether data waits, or may still come, on standard input. It neither blocks nor takes any of it, because a shell loop around this command
// may be reading the same input. A file of which such a loop has read a part does not count.
func (in *Input) HasUnread() bool {
	return in.hasUnread(func(pipe pipeState) bool { return !pipe.ended })
}

// HasWaitingBytes reports whether data waits on standard input now. An empty pipe does not count, although data may still come.
func (in *Input) HasWaitingBytes() bool {
	return in.hasUnread(func(pipe pipeState) bool { return pipe.hasBytes })
}

// pipeState is what is known of a pipe without reading from it.
type pipeState struct {
	hasBytes bool
	ended    bool // it is empty and has no writer, like the standard input of a cron job
}

func (in *Input) hasUnread(counts func(pipeState) bool) bool {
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
	return info.Mode()&os.ModeNamedPipe != 0 && counts(lookInto(f))
}
