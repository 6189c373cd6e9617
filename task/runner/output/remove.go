package output

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
)

// keptLog is the set of files with one attempt's output.
type keptLog struct {
	files []string
	bytes int64
	last  time.Time // time of the last write
}

// smallestLog is the disk space that even the smallest file uses.
const smallestLog = 4 << 10

// RemoveOldest removes the oldest logs of ended attempts until the rest use at most keep bytes. It also removes logs that were last written
// before the given time. It searches subfolders too.
func RemoveOldest(dir string, keep int64, before time.Time, running func(task.ExecutionID) bool) error {
	logs := map[string]*keptLog{}
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return nil // the file was removed during the walk
		}
		name := strings.TrimSuffix(path, filepath.Ext(path))
		l := logs[name]
		if l == nil {
			l = &keptLog{}
			logs[name] = l
		}
		l.files = append(l.files, path)
		l.bytes += max(info.Size(), smallestLog)
		if info.ModTime().After(l.last) {
			l.last = info.ModTime()
		}
		return nil
	})
	if err != nil {
		return err
	}
	var ended []*keptLog
	for name, l := range logs {
		if !running(task.ExecutionID(filepath.Base(name))) {
			ended = append(ended, l)
		}
	}
	slices.SortFunc(ended, func(a, b *keptLog) int { return b.last.Compare(a.last) }) // sort the newest log first
	var errs []error
	for _, l := range ended {
		if keep -= l.bytes; keep >= 0 && !l.last.Before(before) {
			continue
		}
		for _, path := range l.files {
			errs = append(errs, os.Remove(path))
		}
	}
	return errors.Join(errs...)
}

// SetupPrefix comes before the id of an attempt in the name of the log of its setup script.
const SetupPrefix = "setup"

// List returns the files of the logs in some folders and their subfolders, by the fences of their attempts. A folder need not exist.
func List(dirs ...string) (map[task.Fence][]string, error) {
	logs := map[task.Fence][]string{}
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			x := task.ExecutionID(strings.TrimPrefix(strings.TrimSuffix(e.Name(), filepath.Ext(path)), SetupPrefix))
			if fence := x.Fence(); fence != 0 && fence.Execution() == x {
				logs[fence] = append(logs[fence], path)
			}
			return nil
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return logs, nil
}
