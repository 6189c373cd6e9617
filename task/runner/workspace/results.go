package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"

	"lanjobs/task"
	"lanjobs/task/glob"
	"lanjobs/task/runner/files"
)

// Patterns expands the variables in the file patterns of a stage's results. A * or [ in the value of a variable is not a wildcard.
func Patterns(patterns []string, vars []task.KV) (out []string) {
	for _, pattern := range patterns {
		pattern, _ = task.ExpandVars(pattern, 4*task.MaxFileName, func(name string) (string, bool) {
			if i := slices.IndexFunc(vars, func(kv task.KV) bool { return kv.Name == name }); i >= 0 {
				return glob.Escape(vars[i].Value), true
			}
			return "", false
		})
		out = append(out, path.Clean(pattern))
	}
	return out
}

// MakeResultDirs creates the folders in which a task must leave its results. A command without a shell cannot run mkdir first.
func (w *Workspace) MakeResultDirs() {
	for _, pattern := range w.Results {
		if dir := glob.Dir(pattern); filepath.IsLocal(dir) {
			_ = w.makeDir(dir) // if this fails, the command reports the missing folder
		}
	}
}

var errNotOwn = errors.New("the file belongs to another user, not to the user who runs the task")

// OpenFile opens a file or folder in the task's directory, provided that the task's user owns it.
func (w *Workspace) OpenFile(name string) (*os.File, error) {
	root, err := os.OpenRoot(w.Dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // O_NONBLOCK keeps a named pipe from blocking the call
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	switch {
	case err != nil:
	case !w.Owner.Owns(info):
		err = errNotOwn
	case !info.Mode().IsRegular() && !info.IsDir():
		err = fs.ErrNotExist
	default:
		return file, nil
	}
	_ = file.Close()
	return nil, &fs.PathError{Op: "open", Path: name, Err: err}
}

// Open implements fs.FS.
func (w *Workspace) Open(name string) (fs.File, error) { return w.OpenFile(name) }

// SaveAll saves the results of a task that has ended. Each pattern must match a file.
func (w *Workspace) SaveAll(ctx context.Context, c Carrier) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []string
	for _, pattern := range w.Results {
		found, err := glob.Files(w, pattern, new(int))
		if err != nil {
			return fmt.Errorf("results: %q: %w", pattern, err)
		}
		if len(found) == 0 {
			return fmt.Errorf("results: %q matches no file. In the directory: %s", pattern, w.listing())
		}
		all = append(all, found...)
	}
	return w.save(ctx, c, all, true)
}

func (w *Workspace) listing() string {
	found, _ := glob.Files(w, "**", new(int)) // an incomplete list is good enough for an error message
	for i := range found {
		found[i] = task.ShowFile(found[i])
	}
	return cmp.Or(task.FirstFew(found, 5, ", "), "no file")
}

// SaveNow saves results of a task that runs. It skips files that have not changed since they were saved.
func (w *Workspace) SaveNow(ctx context.Context, c Carrier, names []string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.save(ctx, c, names, false)
}

func (w *Workspace) save(ctx context.Context, c Carrier, names []string, final bool) error {
	if names = slices.Compact(slices.Sorted(slices.Values(names))); len(names) > task.MaxResults {
		return invalid("the task has %d result files, but at most %d are allowed; put them into an archive", len(names), task.MaxResults)
	}
	var results []task.File
	seen := map[string]fs.FileInfo{}
	maps.Copy(seen, w.saved)
	for _, name := range names {
		if bad := task.BadFileName(name); bad != "" {
			return invalid("the name of the result %s %s", task.ShowFile(name), bad)
		}
		info, err := fs.Stat(w, name)
		if err == nil && info.IsDir() {
			err = errors.New("it is a folder")
		}
		if err != nil {
			return invalid("%s cannot be saved: %v", task.ShowFile(name), files.Reason(err))
		}
		if old := seen[name]; final || old == nil || old.Size() != info.Size() || !old.ModTime().Equal(info.ModTime()) {
			seen[name], results = info, append(results, task.File{Name: name, Mode: uint32(info.Mode().Perm()), Size: info.Size()})
		}
	}
	if len(results) == 0 {
		return nil
	}
	if err := c.Save(ctx, w, results, final); err != nil {
		return err
	}
	w.saved = seen
	return nil
}

func invalid(format string, args ...any) error {
	return task.NewProblem(task.ErrInvalid, fmt.Sprintf(format, args...), "")
}
