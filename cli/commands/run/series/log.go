package series

import (
	"context"
	"io/fs"
	"os"
	"slices"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
)

// With --files . or '{//}', a line over files may send its own log, which grows at each run. This file lets that log count as empty. It
// still counts, so that a run in a terminal agrees with a quiet one from cron.

// Streams are the files that take the output of this run.
type Streams struct {
	Stdout, Stderr fs.FileInfo // nil if they are not known
}

func (s Streams) writesTo(file fs.FileInfo) bool {
	return os.SameFile(s.Stdout, file) || os.SameFile(s.Stderr, file)
}

func (s Streams) hasLogFile() bool {
	isRegular := func(file fs.FileInfo) bool { return file != nil && file.Mode().IsRegular() }
	return isRegular(s.Stdout) || isRegular(s.Stderr)
}

func (s Streams) isLog(path string) bool {
	if !s.hasLogFile() {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && s.writesTo(info)
}

// fileCacheKey returns the digest of the work of the whole line. Versions up to 0.9.0 have recorded the content of the log, which holds until
// the log changes.
func (s *Series) fileCacheKey(ctx context.Context, f *syncer.Folder) (string, error) {
	s.countsLog = false
	cacheKey, err := s.CacheKey(ctx, f, s.Outline)
	if err != nil || !s.Streams.hasLogFile() || f.HasCacheKey(cacheKey) {
		return cacheKey, err
	}
	s.countsLog = true
	former, err := s.CacheKey(ctx, f, s.Outline)
	s.countsLog = err == nil && former != cacheKey && f.HasCacheKey(former)
	if s.countsLog {
		return former, nil
	}
	return cacheKey, nil
}

// withEmptyLog returns a job as it counts for the work.
func (s *Series) withEmptyLog(spec *task.Spec) *task.Spec {
	if s.countsLog {
		return spec
	}
	emptied := func(files []task.File) []task.File {
		files = slices.Clone(files)
		for i, file := range files {
			if s.Streams.isLog(s.PathOf(file.Name)) {
				files[i] = task.File{Name: file.Name}
			}
		}
		return files
	}
	out := *spec
	out.Files = emptied(spec.Files)
	out.Stages = task.Map(spec.Stages, func(st task.StageSpec) task.StageSpec {
		st.Files = emptied(st.Files)
		return st
	})
	return &out
}

// inputSum returns the checksum with which a file counts for an item.
func (s *Series) inputSum(ctx context.Context, f *syncer.Folder, path string) (task.Sum, error) {
	if s.Streams.isLog(path) {
		return transfer.SumInSpec(task.File{}), nil
	}
	return f.Inputs.SharedSum(ctx, path)
}
