package jobfile

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"runtime"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// source is the file system of the submitting machine. Files and lists of items are read once, when the job is submitted. So the cluster's
// machines need not have them, and each attempt gets the same ones.
type source struct {
	open    func(dir string) fs.FS // nil in the API server, which must not read its own files for a client
	visited int                    // number of directory entries read while matching globs
	index   *glob.Index            // set only for relative patterns of one folder
}

var errBadPath = errors.New("is not a valid path: it has .., // or an empty part")

// root opens the directory in which a path or glob starts: base if it is relative, otherwise the file system's root. It also
// returns the path within that directory, and the prefix that it removed, such as "/" or "C:/".
func (s *source) root(base, name string) (fs.FS, string, string, error) {
	slash := strings.TrimPrefix(name, "./")
	prefix := ""
	if names.IsAbsolute(name) {
		slash = strings.ReplaceAll(name, `\`, "/")
		prefix = slash[:strings.IndexByte(slash, '/')+1]
		slash, base = slash[len(prefix):], prefix
	}
	switch {
	case s.open == nil:
		return nil, "", "", errors.New("can be read only on the machine that submits the job")
	case base == "":
		return nil, "", "", errors.New("is a relative path, but the directory of the job file is unknown")
	case !fs.ValidPath(slash) || slash == ".":
		return nil, "", "", errBadPath
	}
	return s.open(base), slash, prefix, nil
}

// find returns the files that a pattern without lists matches.
func (s *source) find(base, p string) (glob.Matches, error) { return s.findWith(s.index.Find, base, p) }

// findItems is findWith for a pattern of shards.files, which takes folders if it ends with a slash.
func (s *source) findItems(find func(fs.FS, string, *int) (glob.Matches, error), base, p string) (glob.Matches, error) {
	if !glob.TakesFolders(p) {
		return s.findWith(find, base, p)
	}
	findFolders := func(fsys fs.FS, pattern string, visited *int) (glob.Matches, error) {
		return find(fsys, pattern+"/", visited)
	}
	return s.findWith(findFolders, base, withoutFinalSlash(p))
}

func (s *source) findWith(find func(fs.FS, string, *int) (glob.Matches, error), base, p string) (glob.Matches, error) {
	fsys, pattern, prefix, err := s.root(base, p)
	if err != nil {
		return glob.Matches{}, err
	}
	matches, err := find(fsys, pattern, &s.visited)
	return withPrefix(prefix, matches), err
}

// hintFor returns the advice for a pattern that cannot be searched.
func (s *source) hintFor(pattern string, err error) string {
	switch {
	case errors.Is(err, errBadPath) && strings.HasPrefix(pattern, "../") && runtime.GOOS == "windows": // links need a special right there
		return "only what is in or below the job's folder can be sent. Copy the files there"
	case errors.Is(err, errBadPath) && strings.HasPrefix(pattern, "../"):
		return "only what is in or below the job's folder can be sent. Make a link there: " + paste.Command("ln -s %s", glob.Dir(pattern+"/"))
	case errors.Is(err, errBadPath) && (pattern == "." || strings.HasSuffix(pattern, "/")):
		return "for the files of a folder, write " + path.Join(pattern, "**")
	case errors.Is(err, glob.ErrNoGit):
		return "to send all its files, write " + path.Join(pattern, "**")
	}
	return s.hint()
}

func (s *source) hint() string {
	if s.open == nil {
		return "send these files with the job: " + paste.Command("lanjobs submit job.yaml") + ", or with curl: " + paste.Command("-F job=@job.yaml -F file=@NAME")
	}
	return ""
}

// openRegular opens a regular file. It checks the type first, because opening a pipe could block for ever.
func openRegular(fsys fs.FS, name string) (fs.File, error) {
	info, err := fs.Stat(fsys, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("is not a regular file")
	}
	return fsys.Open(name)
}

// readFile reads a regular file of at most limit bytes.
func readFile(fsys fs.FS, name string, limit int64) ([]byte, error) {
	f, err := openRegular(fsys, name)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, task.ErrTooLarge
	}
	return data, nil
}

// reason describes a file system error in words that follow a file name, such as "does not exist".
func reason(err error) string {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "does not exist"
	case errors.Is(err, fs.ErrPermission):
		return "cannot be read: permission denied"
	case errors.Is(err, task.ErrTooLarge):
		return "is too large"
	}
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return "cannot be read: " + p.Path + ": " + p.Err.Error()
	}
	return err.Error()
}
