package series

import (
	"cmp"
	"context"
	"slices"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
)

// This file computes the work of a line: a digest of all that its results depend on besides the items, such as the command and the files
// that every shard gets. The record stores it, and --sync makes the results again when it changes. So it must leave out what the line
// itself writes.
//
// For example, a line has --files . and writes out/a.txt. The next run finds out/a.txt and the record among the files to send. If they
// counted, each run would outdate its own results. An edit of the script in that folder does change the work.

// CacheKey returns the digest of the work for a job of the series (syncer.Line.Work). If the items are files, it also removes the record and the
// results from the files that spec sends.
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

// removeOwnOutput removes the record and the line's results from the files that a job sends.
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

// withoutReports returns a copy of a job without the files that may be reports. They are still sent, because a pattern may match an input too.
func (s *Series) withoutReports(spec *task.Spec) *task.Spec {
	without := func(files []task.File) []task.File {
		return slices.DeleteFunc(slices.Clone(files), func(file task.File) bool { return s.mayBeReport(file.Name) })
	}
	out := *spec
	out.Files = without(spec.Files)
	out.Stages = task.Map(spec.Stages, func(st task.StageSpec) task.StageSpec {
		st.Files = without(st.Files)
		return st
	})
	return &out
}

// CacheKeyOf returns the digest of all that the results of a job depend on, besides its items. It computes the checksums that its files lack.
func CacheKeyOf(ctx context.Context, f *syncer.Folder, spec *task.Spec) (string, error) {
	return digestWith(ctx, f, spec, transfer.DigestOf)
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
