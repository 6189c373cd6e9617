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

// checkSendable changes the action if a job cannot have the item. One such file must not stop the others.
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
	var first unopened
	for _, files := range s.Inputs() {
		if first.err == nil {
			first = sc.firstUnopened(files)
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

// unopened is a file that cannot be opened. The zero value stands for none.
type unopened struct {
	File
	err error
}

func (sc *scanner) firstUnopened(all []File) unopened {
	seen := sc.seenOf(all)
	return seen.listOpenErrors.get(idOf(all), func() unopened {
		for _, file := range all {
			if err := seen.openErrors.get(file.Path, func() error { return tryOpening(file.Path) }); err != nil {
				return unopened{file, err}
			}
		}
		return unopened{}
	})
}

func tryOpening(path string) error {
	file, err := os.Open(path)
	if err == nil {
		_ = file.Close()
	}
	return err
}

// settle lets the items wait that are being written. It watches them for one step of a coarse date, and does not ask how old they are: the
// clock of a share may be wrong. Any later write then changes the stamp.
func (pl *planner) settle(ctx context.Context) {
	steps := slices.DeleteFunc(pl.plan.With(Start, Adopt, Keep), func(s *Step) bool { return !s.hasFiles() })
	if len(steps) == 0 || !pl.cfg.DryRun && !async.Sleep(ctx, pl.cfg.Clock, dateStep) {
		return
	}
	defer pl.scanner.lookOnce()()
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
		return pl.scanner.seenOf(files).listWriters.get(idOf(files), func() bool { return slices.ContainsFunc(files, isOpen) })
	}
	for _, s := range steps {
		if s.Action == Keep && s.source.sum != "" && pl.scanner.sumNow(ctx, s) != s.source.sum { // it was read before it had settled
			s.wait()
		}
		if slices.ContainsFunc(s.Inputs(), hasOpen) {
			s.wait()
		}
		pl.scanner.checkAgain(s)
	}
}

func (s *Step) inPlace() bool {
	return slices.ContainsFunc(s.results, func(r found) bool { return r.origin == theSource })
}

func (s *Step) wait() { s.Action, s.Why = Wait, s.subject()+" is still being written" }

// subject returns the start of a reason that is about the source.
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

// checkAgain changes the action if the source has changed since the decision.
func (sc *scanner) checkAgain(s *Step) {
	switch stamp, err := sc.stampOf(s.Item); {
	case errors.Is(err, fs.ErrNotExist):
		s.Action, s.Why = LeaveOut, ""
	case !stamp.Same(s.source.Stamp):
		s.wait()
	case stamp != s.source.Stamp && s.Action != Keep: // it was touched, so its checksum may be out of date
		s.source = content{path: s.source.path, Stamp: stamp}
	}
}
