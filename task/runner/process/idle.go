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
	path string
	size int64
}

// isLog reports whether the file is named like one into which an idle server may write for ever.
func (f stdoutFile) isLog() bool {
	return strings.HasSuffix(f.path, ".log") || strings.HasSuffix(f.path, "/nohup.out")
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
		for _, file := range p.stdouts {
			p.growth = max(p.growth, w.growthOf(file))
		}
		for _, next := range programs[i+1:] { // a later part of its pipeline may write for it
			if overlap(p.outputs, next.inputs) {
				p.growth = max(p.growth, next.growth)
			}
		}
	}
}

// growth says what a program has written to its standard output lately.
type growth uint8

const (
	nothingGrows growth = iota
	logGrows            // the program may finish, but the task is not in doubt if it does not
	dataGrows
)

func (w *idleWatch) growthOf(file stdoutFile) growth {
	before, isKnown := w.sizes[file.path]
	if isKnown && file.size > before {
		w.grewAt[file.path] = w.now
	}
	w.sizes[file.path] = file.size
	grewAt, hasGrown := w.grewAt[file.path]
	switch {
	case !hasGrown || w.now-grewAt > w.idleTime:
		return nothingGrows
	case file.isLog():
		return logGrows
	}
	return dataGrows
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
