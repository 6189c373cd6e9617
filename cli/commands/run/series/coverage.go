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

// lanjobs cannot know every file that a command reads. This file works out which inputs are tracked and which visibly are not, and detects tracked
// inputs that change during a run.

// Coverage says which inputs of an invocation are checked for changes. The summary of a run shows it to the user.
type Coverage struct {
	Files     []string // the tracked files that the command's arguments name; shown if IsPartial
	Untracked []string // the files and folders that the invocation names, but whose changes go unnoticed
	// IsPartial means that the command may read any other file, because it runs in a folder of the user's, or no files are sent.
	IsPartial bool
	// AlwaysRuns means that too few inputs are known to ever call the command up to date.
	AlwaysRuns bool
}

// computeCoverage sets s.Coverage, unless the series is a Collection. named lists the files that the command's arguments name for all rows.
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

// namedFolders returns the arguments of the command that name a folder, directly or as a glob.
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

// absoluteNames returns the existing files and folders that an --each command names by absolute path, except devices and the root. No job sends them,
// so they are untracked.
func (s *Series) absoluteNames() []string {
	return slices.DeleteFunc(typed.AbsoluteNamesIn(s.Stage()), func(name string) bool {
		_, err := os.Stat(name)
		return err != nil || isDevice(name) || isRoot(filepath.Clean(name))
	})
}

// inputsNamedLikeReports returns the shared files whose names match a report pattern, but which have no receipt. They are probably inputs, yet the
// cache key leaves them out.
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

// sharedFiles returns the files, without folders, that the job sends to all tasks of any stage.
func (s *Series) sharedFiles() []task.File {
	all := slices.Clone(s.Outline.Files)
	for _, st := range s.Outline.Stages {
		all = append(all, st.Files...)
	}
	return task.OnlyFiles(all)
}

// sharedPredicate returns a function that reports whether an absolute path is among sharedFiles.
func (s *Series) sharedPredicate() func(path string) bool {
	isShared := map[string]bool{}
	for _, file := range s.sharedFiles() {
		isShared[s.PathOf(file.Name)] = true
	}
	return func(path string) bool { return isShared[path] }
}

// sentInput is the stamp and checksum that a shared input had when the run began.
type sentInput struct {
	name  string
	stamp syncer.Stamp
	sum   task.Sum
}

// snapshotSharedInputs stores in s.sent the current state of the shared files that are part of the cache key, for ChangedInputs. It skips the paths
// in overwritable, which results may replace.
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
		sum, _ := sentFileSum(ctx, f, file, path) // cached since the cache key was computed
		s.sent = append(s.sent, sentInput{file.Name, syncer.Stamp{Size: info.Size(), Modified: info.ModTime().UnixNano()}, sum})
	}
}

// ChangedInputs returns the names of the shared inputs whose content has changed since the run began, and the name of the list file if that was
// modified.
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

// listChanged reports whether the file that the rows come from has got another size or mtime since it was read.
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

// isPattern reports whether an argument is a shell glob. A lone * does not count, because it may be a multiplication.
func isPattern(arg string) bool { return arg != "*" && strings.ContainsAny(arg, "*?") }
