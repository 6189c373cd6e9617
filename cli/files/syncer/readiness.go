package syncer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// This file holds back the items whose files cannot be read, or are still being written.

// checkSendable changes a Start step to Refuse if its file name is invalid or an input is unreadable, and to Wait if another program has locked an
// input. One such file must not fail the whole job.
func (sc *scanner) checkSendable(s *Step) {
	if s.Action != Start {
		return
	}
	if s.Row == nil && !filepath.IsAbs(s.Name) {
		if why := task.BadFileName(filepath.ToSlash(s.Name)); why != "" {
			s.Action, s.Why = Refuse, "its name "+why+". Rename it"
			return
		}
	}
	if t := sc.treeOf(s.Item); t != nil {
		t.checkSendable(s)
	}
	if s.Action != Start {
		return
	}
	var first openFailure
	for _, files := range s.Inputs() {
		if first.err == nil {
			first = sc.firstOpenFailure(files)
		}
	}
	subject := "it"
	if s.Row != nil {
		subject = task.ShowFile(first.Name)
	}
	switch {
	case first.err == nil:
	case isHeldOpen(first.err):
		s.Action, s.Why = Wait, "another program has "+subject+" open"
	default:
		s.Action, s.Why = Refuse, subject+" cannot be read: "+errors.Unwrap(first.err).Error()
	}
}

// openFailure is a file that cannot be opened, with the error. The zero value means no failure.
type openFailure struct {
	File
	err error
}

// firstOpenFailure tries to open each file, and returns the first failure, or the zero value.
func (sc *scanner) firstOpenFailure(all []File) openFailure {
	cache := sc.cacheFor(all)
	return cache.listOpenErrors.get(idOf(all), func() openFailure {
		for _, file := range all {
			if err := cache.openErrors.get(file.Path, func() error { return tryOpening(file.Path) }); err != nil {
				return openFailure{file, err}
			}
		}
		return openFailure{}
	})
}

func tryOpening(path string) error {
	file, err := os.Open(path)
	if err == nil {
		_ = file.Close()
	}
	return err
}

// deferUnsettled sets Wait for the items whose files are still being written. It sleeps for one coarse mtime step, except in a dry run, and then
// looks for changed stamps and open writers. Any later write then changes the stamp. It ignores the age of files, because a share's clock may be
// wrong.
func (pl *planner) deferUnsettled(ctx context.Context) {
	steps := slices.DeleteFunc(pl.plan.StepsWith(Start, Adopt, Keep), func(s *Step) bool { return !s.hasFiles() })
	if len(steps) == 0 || !pl.cfg.DryRun && !async.Sleep(ctx, pl.cfg.Clock, coarsestMtimeStep) {
		return
	}
	defer pl.scanner.beginScan()()
	open := pl.writing()
	openNames := map[string]bool{}
	for path := range open {
		openNames[filepath.Base(path)] = true
	}
	isOpen := func(file File) bool {
		if !openNames[filepath.Base(file.Path)] {
			return false
		}
		real, _ := filepath.EvalSymlinks(file.Path)
		return open[real]
	}
	hasOpen := func(files []File) bool {
		return pl.scanner.cacheFor(files).listWriters.get(idOf(files), func() bool { return slices.ContainsFunc(files, isOpen) })
	}
	for _, s := range steps {
		if s.Action == Keep && s.source.sum != "" && pl.scanner.sumNow(ctx, s) != s.source.sum { // it was read before it had settled
			s.wait()
		}
		if slices.ContainsFunc(s.Inputs(), hasOpen) {
			s.wait()
		}
		pl.scanner.recheckSource(s)
	}
}

// inPlace reports whether one of the step's results would replace its source.
func (s *Step) inPlace() bool {
	return slices.ContainsFunc(s.results, func(r destination) bool { return r.origin == theSource })
}

// wait sets the action to Wait, because the source is still being written.
func (s *Step) wait() { s.Action, s.Why = Wait, s.subject()+" is still being written" }

// subject returns the words by which a message refers to the step's source: "it" for a file, and the input files for a row.
func (s *Step) subject() string {
	if s.Row == nil {
		return "it"
	}
	const shown = 3
	if len(s.Row.Files) > shown || s.Row.Parts != nil {
		return "one of its files"
	}
	return strings.Join(task.Map(s.Row.Files, func(file File) string { return task.ShowFile(file.Name) }), " or ")
}

// recheckSource stats a step's source again. It sets LeaveOut if the source is gone, and Wait if its size or mtime has changed since planning. If
// only the ctime has changed, a step other than Keep gets the new stamp and loses its checksum.
func (sc *scanner) recheckSource(s *Step) {
	switch stamp, err := sc.stampOf(s.Item); {
	case errors.Is(err, fs.ErrNotExist):
		s.Action, s.Why = LeaveOut, ""
	case !stamp.Same(s.source.Stamp):
		s.wait()
	case stamp != s.source.Stamp && s.Action != Keep: // it was touched, so its checksum may be out of date
		s.source = snapshot{path: s.source.path, Stamp: stamp}
	}
}
