package series

import (
	"context"
	"io/fs"
	"os"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
)

// With --files . or '{//}', an invocation over files may send the log to which its own output is redirected. That log grows in each run, so this file
// hashes it as an empty file. It is not left out, so that a run in a terminal gets the same cache key as a quiet run from cron, whose log is empty.

// Streams identifies the files to which this process writes its stdout and stderr.
type Streams struct {
	Stdout, Stderr fs.FileInfo // nil if they are not known
}

// writesTo reports whether stdout or stderr goes to file.
func (s Streams) writesTo(file fs.FileInfo) bool {
	return os.SameFile(s.Stdout, file) || os.SameFile(s.Stderr, file)
}

// hasLogFile reports whether stdout or stderr is redirected to a regular file.
func (s Streams) hasLogFile() bool {
	isRegular := func(file fs.FileInfo) bool { return file != nil && file.Mode().IsRegular() }
	return isRegular(s.Stdout) || isRegular(s.Stderr)
}

// isLog reports whether stdout or stderr is redirected to the file at path.
func (s Streams) isLog(path string) bool {
	if !s.hasLogFile() {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && s.writesTo(info)
}

// fileCacheKey returns the cache key of an invocation over files, with its log counted as empty. Releases up to 0.9.0 hashed the log's content. If
// the manifest has only such a key, fileCacheKey returns that key and sets s.countsLog, so that an upgrade causes no rerun.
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

// withEmptyLog returns a copy of spec in which this run's log is an empty file, for hashing. With s.countsLog, it returns spec itself.
func (s *Series) withEmptyLog(spec *task.Spec) *task.Spec {
	if s.countsLog {
		return spec
	}
	return withSharedFiles(spec, func(files []task.File) []task.File {
		for i, file := range files {
			if s.Streams.isLog(s.PathOf(file.Name)) {
				files[i] = task.File{Name: file.Name}
			}
		}
		return files
	})
}

// inputSum returns the checksum of an item file, or that of an empty file if path is this run's log.
func (s *Series) inputSum(ctx context.Context, f *syncer.Folder, path string) (task.Sum, error) {
	if s.Streams.isLog(path) {
		return transfer.SumInSpec(task.File{}), nil
	}
	return f.Inputs.SharedSum(ctx, path)
}
