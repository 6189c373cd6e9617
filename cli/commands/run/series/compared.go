package series

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/typed"
	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

// lanjobs knows no program, so it cannot know all inputs of a command. This file says what a line compares, and what it visibly does not.

// Coverage describes the inputs of a line for its closing line.
type Coverage struct {
	Files     []string // those that the command names and that are compared, if IsPartial
	Untracked []string // the folders and files that the line names, and that are not compared
	// IsPartial means that the command may read any other file, because it runs in a folder of the user's, or the line sends nothing.
	IsPartial bool
	// AlwaysRuns means that too little is known to call the command up to date.
	AlwaysRuns bool
}

// computeCoverage sets s.Compared. named has the files that all rows read from the folder.
func (s *Series) computeCoverage(ctx context.Context, f *syncer.Folder, named []syncer.File) {
	if s.Collection != nil {
		return
	}
	if s.Rows == nil {
		s.Coverage.Untracked = slices.Concat(s.absoluteNames(), s.inputsNamedLikeReports(ctx, f))
		return
	}
	c := &s.Coverage
	c.Files = task.Map(named, func(file syncer.File) string { return file.Name })
	c.Untracked = slices.Concat(s.Rows.namedFolders(), s.Rows.InHome) // each machine has another home
	sendsFiles := len(s.Rows.Patterns)+len(s.Outline.AllFiles()) > 0
	c.IsPartial = !sendsFiles || s.Stage().Workdir != ""
	isBare := s.IsSingle() && !sendsFiles && len(s.Stage().Results) == 0
	mayHaveInputs := func(arg string) bool { return !f.Written.Has(s.Rows.pathOf(arg)) }
	c.AlwaysRuns = isBare && (slices.ContainsFunc(c.Untracked, mayHaveInputs) || len(named) == 0)
}

// namedFolders returns the folders that the command names.
func (r *Rows) namedFolders() (folders []string) {
	for _, arg := range r.Names {
		names := []string{arg}
		if isPattern(arg) && r.pathOf(arg) != "" {
			names = append(names, r.expandGlob(arg)...)
		}
		isFolder := func(name string) bool {
			path := r.pathOf(name)
			info, err := os.Stat(path)
			return err == nil && info.IsDir() && !isRoot(path)
		}
		if slices.ContainsFunc(names, isFolder) {
			folders = append(folders, arg)
		}
	}
	return folders
}

// isRoot reports whether a path is a lone slash, which is far more often a separator or a division than an input.
func isRoot(path string) bool { return path == filepath.Dir(path) }

// absoluteNames returns the files and folders that the command of a line with --each names, and that no job sends.
func (s *Series) absoluteNames() []string {
	return slices.DeleteFunc(typed.AbsoluteNamesIn(s.Stage()), func(name string) bool {
		_, err := os.Stat(name)
		return err != nil || isDevice(name) || isRoot(filepath.Clean(name))
	})
}

// inputsNamedLikeReports returns the sent files that are not compared because they have the names of reports, although lanjobs has not delivered them.
func (s *Series) inputsNamedLikeReports(ctx context.Context, f *syncer.Folder) (names []string) {
	for _, file := range s.sharedFiles() {
		if !s.mayBeReport(file.Name) || s.isExpectedReport(file.Name) {
			continue
		}
		path := s.PathOf(file.Name)
		sum, _ := sentFileSum(ctx, f, file, path) // the submit reports a file that cannot be read
		if !s.History.HasReceipt(path, sum) {
			names = append(names, file.Name)
		}
	}
	return names
}

func (s *Series) sharedFiles() []task.File {
	all := slices.Clone(s.Outline.Files)
	for _, st := range s.Outline.Stages {
		all = append(all, st.Files...)
	}
	return task.OnlyFiles(all)
}

// sharedPredicate returns syncer.Line.IsShared.
func (s *Series) sharedPredicate() func(path string) bool {
	isShared := map[string]bool{}
	for _, file := range s.sharedFiles() {
		isShared[s.PathOf(file.Name)] = true
	}
	return func(path string) bool { return isShared[path] }
}

// sentInput is a file that all tasks get, as it was when the run began.
type sentInput struct {
	name  string
	stamp syncer.Stamp
	sum   task.Sum
}

// snapshotSharedInputs remembers the sent files that the work of the line depends on.
func (s *Series) snapshotSharedInputs(ctx context.Context, f *syncer.Folder, overwritable map[string]task.Sum) {
	if s.Collection != nil {
		return
	}
	for _, file := range s.sharedFiles() {
		path := s.PathOf(file.Name)
		info, err := os.Stat(path)
		isInput := err == nil && !s.mayBeReport(file.Name) && !s.Outline.Incidental[file.Name] && overwritable[path] == ""
		if !isInput || s.Streams.writesTo(info) {
			continue
		}
		if s.Rows != nil && s.Rows.isList(info) {
			continue
		}
		sum, _ := sentFileSum(ctx, f, file, path) // Line has read it
		s.sent = append(s.sent, sentInput{file.Name, syncer.Stamp{Size: info.Size(), Modified: info.ModTime().UnixNano()}, sum})
	}
}

// ChangedInputs returns the files that all tasks get, and that have other content than when the run began.
func (s *Series) ChangedInputs(ctx context.Context) (names []string) {
	if s.Rows != nil && s.Rows.listChanged() {
		names = append(names, s.Rows.List)
	}
	for _, file := range s.sent {
		path := s.PathOf(file.name)
		now, _ := syncer.StampOf(path) // a file that is gone has changed
		if !now.Same(file.stamp) && syncer.SumOf(ctx, path) != file.sum {
			names = append(names, task.WithoutParamsDir(file.name))
		}
	}
	return names
}

// listChanged reports whether the file of the list has been saved since the run read it.
func (r *Rows) listChanged() bool {
	if r.ListFile == nil || !r.ListFile.Mode().IsRegular() {
		return false
	}
	path := r.List
	if !filepath.IsAbs(path) {
		path = filepath.Join(r.Dir, path)
	}
	now, err := os.Stat(path)
	return err == nil && (now.Size() != r.ListFile.Size() || !now.ModTime().Equal(r.ListFile.ModTime()))
}

// isPattern reports whether a shell may expand a word. A lone * may be a product.
func isPattern(arg string) bool { return arg != "*" && strings.ContainsAny(arg, "*?") }
