//go:build !linux

package guard

import "os"

// pipe is the read end of a task's stdout or stderr.
type pipe struct{ file *os.File }

func outputPipe() (r pipe, w *os.File, err error) {
	r.file, w, err = os.Pipe()
	return r, w, err
}

func (p pipe) open() *os.File { return p.file }

func (p pipe) close() { _ = p.file.Close() }

// exhausted returns false, so that readers find out whether the pipes have ended.
func exhausted([2]pipe) bool { return false }
