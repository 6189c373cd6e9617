//go:build unix

package process

import (
	"slices"
	"strings"
	"time"
)

// This file tells an idle server, which has only inherited a pipe, from a reader that listens on a socket too.

// stdoutFile is a regular file that a process has as its standard output.
type stdoutFile struct {
	path      string
	size      int64
	hasErrors bool // it is the standard error too
	isOutside bool // it is not below the working directory of the process
}

// isServerLog reports whether the file looks like one into which an idle server may write for ever. Its name alone does not tell, because
// a result may end in .log too.
func (f stdoutFile) isServerLog() bool {
	isNamedSo := strings.HasSuffix(f.path, ".log") || strings.HasSuffix(f.path, "/nohup.out")
	return isNamedSo && (f.hasErrors || f.isOutside)
}

// idleWatch follows the programs of a command from one look to the next. Its times count only while the programs can run.
type idleWatch struct {
	idleTime time.Duration
	now      time.Duration
	rested   map[int]time.Duration    // by pid: how long a program has seemed to be an idle server
	sizes    map[string]int64         // by path
	grewAt   map[string]time.Duration // by path
}

// newIdleWatch gives a program longer to rest with a longer stop_grace. That protects a reader which rests between two connections.
func newIdleWatch(grace time.Duration) *idleWatch {
	const usual = 5 * time.Second
	return &idleWatch{idleTime: max(min(usual, grace/2), grace/6), sizes: map[string]int64{}, grewAt: map[string]time.Duration{}}
}

// judge sets what the earlier looks tell about some programs, which are sorted by age.
func (w *idleWatch) judge(programs []program) {
	for i := range slices.Backward(programs) {
		p := &programs[i]
		p.hasRested = w.rested[p.root().PID] > w.idleTime
		writesForIt := func(next program) bool { return next.isWriting && overlap(p.outputs, next.inputs) }
		p.isWriting = slices.ContainsFunc(programs[i+1:], writesForIt)
		for _, file := range p.stdouts {
			if w.isGrowing(file) && !file.isServerLog() {
				p.isWriting = true
			}
		}
	}
}

// isGrowing notes the size of a file, and reports whether it has grown within idleTime.
func (w *idleWatch) isGrowing(file stdoutFile) bool {
	before, isKnown := w.sizes[file.path]
	if isKnown && file.size > before {
		w.grewAt[file.path] = w.now
	}
	w.sizes[file.path] = file.size
	grewAt, hasGrown := w.grewAt[file.path]
	return hasGrown && w.now-grewAt <= w.idleTime
}

// advance notes that the programs could run for some time after a look.
func (w *idleWatch) advance(programs []program, ran time.Duration) {
	written := outputsOf(programs)
	rested := map[int]time.Duration{}
	for _, p := range programs {
		if p.mayBeIdle(written) {
			rested[p.root().PID] = w.rested[p.root().PID] + ran
		}
	}
	w.rested = rested
	w.now += ran
}
