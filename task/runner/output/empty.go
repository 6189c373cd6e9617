package output

import (
	"os"
	"sync"
	"time"

	"lanjobs/task"
)

// EmptyLogs lets the attempts that print nothing share one file, because a further name costs far less than a new file. The zero value is
// ready for use.
type EmptyLogs struct {
	mu   sync.Mutex
	path string // the newest empty log
	made task.Boot
}

// shareEmptyFor is how long an empty log gets further names. It bounds how far their time is off.
const shareEmptyFor = time.Second

// link gives the newest empty log another name, and reports whether it could. e may be nil.
func (e *EmptyLogs) link(path string, now task.Boot) bool {
	if e == nil {
		return false
	}
	e.mu.Lock()
	newest, made := e.path, e.made
	e.mu.Unlock()
	return newest != "" && now.Sub(made) < shareEmptyFor && os.Link(newest, path) == nil
}

func (e *EmptyLogs) add(path string, now task.Boot) {
	if e != nil {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.path, e.made = path, now
	}
}
