package preflight

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/sent"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/names"
)

// PlacedFiles says what has become of a job's files in a workdir.
type PlacedFiles struct {
	Written []string `json:"written,omitempty"` // the names whose content was not there yet
	Notes   string   `json:"notes,omitempty"`   // lines that tell the user where the replaced files are
	// NeedsHistory means that the command is not ready. Repeat the request with its History.
	NeedsHistory bool `json:"needs_history,omitempty"`
}

// explain adds the notes to the error of a task that does not start, and so has no output for them.
func (p PlacedFiles) explain(err error) error {
	if bad, ok := errors.AsType[*StartError](err); ok && p.Notes != "" {
		bad.Text += " (" + task.OneLine(p.Notes) + ")"
	}
	return err
}

// writeFiles writes the job's files into the working directory. No file name or link can lead outside it. If other shards may share the
// directory, each file is written atomically, and an identical existing file stays. A different one may have to be kept (replaced.go).
func (s *Request) writeFiles(dir string) (placed PlacedFiles, err error) {
	for _, f := range s.Files {
		if dir == s.Dir {
			err = writePrivate(dir, f)
		} else {
			err = s.askToWrite(dir, f, &placed)
		}
		if err != nil {
			return placed, s.writeError(dir, f, err)
		}
		if placed.NeedsHistory {
			break
		}
	}
	if dir == s.Dir {
		return placed, s.makeLinks()
	}
	return placed, nil
}

func (s *Request) writeError(dir string, f task.File, err error) error {
	bad := MachineError(err, fmt.Sprintf("file %s of the job in %s on %s", f.Name, dir, s.Node), s.Stage.Workdir)
	if bad == nil {
		return cannotStart(126, "file %s of the job: %v", f.Name, err)
	}
	if dir == s.Dir && bad.Lacks.Kind == task.NeedFolder {
		bad.Lacks = task.Need{Kind: task.NeedDisk}
	}
	return bad
}

// openFor opens a working directory, and creates the folder of a file in it.
func openFor(dir string, f task.File) (*os.Root, error) {
	if err := names.Storable(runtime.GOOS, f.Name); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	if parent := path.Dir(f.Name); parent != "." {
		if err := root.MkdirAll(parent, 0o755); err != nil {
			return nil, errors.Join(err, root.Close())
		}
	}
	return root, nil
}

func modeOf(f task.File) fs.FileMode { return cmp.Or(fs.FileMode(f.Mode).Perm(), 0o644) }

// writePrivate writes a file into the attempt's private directory.
func writePrivate(dir string, f task.File) error {
	root, err := openFor(dir, f)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	if f.IsFolder() {
		return createFolder(root, f)
	}
	_ = fileop.RemoveIn(root, f.Name) // createFile reports a file that stays
	return cmp.Or(createFile(root, f.Name, f.Data, modeOf(f)), unlessRefused(root.Chtimes(f.Name, f.Date(), f.Date())))
}

// write is what writeShared has done.
type write struct {
	By           string // the private directory of the attempt; others may share the operation
	IsNew        bool   // the content was not there
	Note         string
	NeedsHistory bool
}

// askToWrite runs writeShared with a timeout, and adds its result to placed.
func (s *Request) askToWrite(dir string, f task.File, placed *PlacedFiles) error {
	what := fmt.Sprintf("write %q %q %o %s %t", dir, f.Name, f.Mode, sent.SumOf(f), s.History != nil)
	own := *s // the operation may outlast its time limit, and the caller may then change the request
	text, err := s.Ask(what, func() ([]byte, error) {
		done, err := own.writeShared(dir, f)
		if errors.Is(err, errNeedsHistory) {
			done.NeedsHistory = true
		} else if err != nil {
			return nil, err
		}
		done.By = own.Dir
		return json.Marshal(done)
	})
	var done write
	if err := cmp.Or(err, json.Unmarshal(text, &done)); err != nil {
		return err
	}
	placed.NeedsHistory = done.NeedsHistory
	if done.IsNew && done.By == s.Dir {
		placed.Written = append(placed.Written, f.Name)
		placed.Notes += done.Note
	}
	return nil
}

// writeShared writes a file into a workdir.
func (s *Request) writeShared(dir string, f task.File) (done write, err error) {
	root, err := openFor(dir, f)
	if err != nil {
		return done, err
	}
	defer func() { _ = root.Close() }()
	if f.IsFolder() {
		return done, createFolder(root, f)
	}
	have := sameContent(root, f)
	if have != nil && have.Mode().Perm() == modeOf(f) && files.OwnedByUs(have) {
		return done, nil
	}
	name := f.Name + "." + filepath.Base(s.Dir) + files.Unfinished
	removeDraft(root, name)
	defer removeDraft(root, name) // it is gone after the rename
	if err := createFile(root, name, f.Data, modeOf(f)); err != nil {
		return done, err
	}
	// A mount may dictate the owner and mode of all files. Replacing the file then gains nothing, and SMB refuses it while a task has it open.
	isThere := func() bool {
		made, err := root.Stat(name)
		have := sameContent(root, f)
		return err == nil && have != nil && have.Mode() == made.Mode() && files.SameOwner(have, made)
	}
	if isThere() {
		return done, nil
	}
	have = sameContent(root, f)
	done.IsNew = have == nil
	if done.IsNew && s.lacksHistory(root, f.Name) {
		return write{}, errNeedsHistory
	}
	if !done.IsNew { // it only gets another mode or owner. With a new date, the user's own content would count as written by this job
		_ = root.Chtimes(name, time.Time{}, have.ModTime()) // some shares do not allow it
	}
	done.Note, err = s.replace(root, name, f.Name)
	if err != nil && !isThere() { // another machine may have been faster
		return write{}, err
	}
	return done, nil
}

// createFolder creates the folder of a folder entry, unless it exists. Its owner must be able to fill and remove it.
func createFolder(root *os.Root, f task.File) error { return root.MkdirAll(f.Name, modeOf(f)|0o700) }

// createFile always creates a new file. In a folder that everybody can write to, an existing file could belong to another user, who could
// then change what this command runs.
func createFile(root *os.Root, name string, data []byte, mode fs.FileMode) error {
	out, err := root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = out.Write(data)
	return errors.Join(err, unlessRefused(chmod(out, mode)), out.Close())
}

// removeDraft deletes a file that an attempt has begun to write under a temporary name. It ignores any other name.
func removeDraft(root *os.Root, name string) {
	if strings.HasSuffix(name, files.Unfinished) {
		_ = fileop.RemoveIn(root, name) // createFile reports a file that stays
	}
}

// chmod restores the permissions that the umask has removed. Tests replace it.
var chmod = (*os.File).Chmod

// unlessRefused drops the error of a file system that lets only the owner of the mount set modes and times, such as CIFS or exFAT.
func unlessRefused(err error) error {
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// sameContent describes the file if it exists with the same content, and otherwise returns nil.
func sameContent(root *os.Root, f task.File) fs.FileInfo {
	have, err := root.OpenFile(f.Name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	defer have.Close()
	info, err := have.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() != int64(len(f.Data)) {
		return nil
	}
	if data, err := io.ReadAll(io.LimitReader(have, int64(len(f.Data))+1)); err != nil || !bytes.Equal(data, f.Data) {
		return nil
	}
	return info
}
