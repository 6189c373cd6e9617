package series

import (
	"cmp"
	"context"
	"slices"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
)

// This file computes the cache key: a hash of all that the results depend on besides their items, such as the command and the shared inputs. When the
// key changes, all items run again. So it must leave out what the invocation itself writes.
//
// For example, an invocation has --files . and writes out/a.txt. The next run finds out/a.txt and the manifest among the files to send. If they
// counted, each run would make its own results stale. An edit of the script in that folder does change the key.

// CacheKey returns a hash of the command and the shared inputs of spec. An item runs again when it changes. As a side effect, CacheKey removes the
// invocation's own output from the files that spec sends.
func (s *Series) CacheKey(ctx context.Context, f *syncer.Folder, spec *task.Spec) (string, error) {
	if s.Collection != nil {
		return s.Collection.CacheKey(), nil
	}
	if s.Rows != nil {
		inputs, err := s.scanSharedInputs(ctx, f, spec)
		if err != nil {
			return "", err
		}
		return s.rowCacheKey(ctx, f, spec, inputs.digest)
	}
	s.removeOwnOutput(f, spec)
	counted := s.withEmptyLog(s.withoutReports(spec))
	return CacheKeyOf(ctx, f, counted)
}

// removeOwnOutput removes the state files and the invocation's own results from the files that spec sends.
func (s *Series) removeOwnOutput(f *syncer.Folder, spec *task.Spec) {
	isExpectedResult := s.resultPathsIfSent(spec)
	isOwnOutput := func(file task.File) bool {
		path := s.PathOf(file.Name)
		if isStateFile(file.Name) || isExpectedResult[path] || s.isFolderOfResult(file) {
			return true
		}
		return s.mayBeResult(file) && f.IsOwnResult(path)
	}
	spec.Files = slices.DeleteFunc(spec.Files, isOwnOutput)
	for i := range spec.Stages {
		stage := &spec.Stages[i]
		stage.Files = slices.DeleteFunc(stage.Files, isOwnOutput)
	}
}

// withoutReports returns a copy of spec, for hashing, without the files that may be reports. The real job still sends them, because a report pattern
// may match an input too.
func (s *Series) withoutReports(spec *task.Spec) *task.Spec {
	return withSharedFiles(spec, func(files []task.File) []task.File {
		return slices.DeleteFunc(files, func(file task.File) bool { return s.mayBeReport(file.Name) })
	})
}

// withSharedFiles returns a copy of spec in which edit has been applied to a copy of each list of shared files: the job's and each stage's.
func withSharedFiles(spec *task.Spec, edit func([]task.File) []task.File) *task.Spec {
	out := *spec
	out.Files = edit(slices.Clone(spec.Files))
	out.Stages = task.Map(spec.Stages, func(st task.StageSpec) task.StageSpec {
		st.Files = edit(slices.Clone(st.Files))
		return st
	})
	return &out
}

// CacheKeyOf hashes the command and the shared files of spec as they are, without filtering. It reads the files whose checksums the spec lacks.
func CacheKeyOf(ctx context.Context, f *syncer.Folder, spec *task.Spec) (string, error) {
	return digestWith(ctx, f, spec, transfer.SpecHash)
}

// jobDigest returns a digest of a job. It calls sumOf for the checksums of the job's files.
type jobDigest func(spec *task.Spec, sumOf func(task.File) task.Sum) string

// digestWith calls digest with the checksums of the files on this machine. The error is that of the first file that it could not read.
func digestWith(ctx context.Context, f *syncer.Folder, spec *task.Spec, digest jobDigest) (string, error) {
	var firstErr error
	sumOf := func(file task.File) task.Sum {
		sum, err := sentFileSum(ctx, f, file, transfer.PathOf(spec, file.Name))
		firstErr = cmp.Or(firstErr, err)
		return sum
	}
	text := digest(spec, sumOf)
	return text, firstErr
}
