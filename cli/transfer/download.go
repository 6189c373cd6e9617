package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/folder"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/apitype"
	"lanjobs/task/replaced"
	"lanjobs/task/system/async"
	"lanjobs/task/system/fsync"
	"lanjobs/task/text/names"
)

var errDiffers = task.NewProblem(task.ErrConflict, "a different file of this name is here already; it was kept.", "")

// waysToReplace is the advice for errDiffers. --force comes last, because it also replaces what a person has edited.
const waysToReplace = "On a line that you repeat, add --sync to replace outdated results, or write --reports for files that describe a run. Otherwise --force replaces it."

// download writes a result file into a folder and reports whether the file is new. The file gets its final name only after its checksum is
// verified. A name cannot escape the folder, and a symbolic link can do so only if r.Own is set.
func (r *Results) download(ctx context.Context, v apitype.ResultView, into string) (fresh bool, err error) {
	name, gated := r.NameOf(v), r.Gate != nil && into == r.Into && r.needsAdmission(v)
	replace := r.replaces(v, into) && !r.endangersSource(v, into)
	if err := names.Storable(r.Call.Machine.GOOS, name); err != nil {
		return false, err
	}
	top := into
	if r.Own && filepath.IsLocal(name) {
		into, name = filepath.Join(into, path.Dir(name)), path.Base(name)
	}
	if err := os.MkdirAll(into, 0o777); err != nil {
		return false, err
	}
	root, err := os.OpenRoot(into)
	if err != nil {
		return false, err
	}
	defer root.Close()
	if there, err := r.haveFile(ctx, root, name, v.File, replace); there || err != nil {
		return false, err
	}
	if err := root.MkdirAll(path.Dir(name), 0o777); err != nil {
		return false, err
	}
	part := path.Join(path.Dir(name), ".lanjobs-"+string(filestore.SumOfText(v.Name + string(v.Sum))[:16])+".part")
	for try, check := 1, false; ; try++ {
		err := r.resumePart(ctx, root, part, v, check)
		if err == nil {
			break
		}
		wrong := errors.Is(err, filestore.ErrWrongSum)
		info, failed := root.Stat(part)
		empty := failed == nil && info.Size() == 0
		if wrong || empty || folder.IsFull(err) { // smaller results and the record of --sync may fit without it
			_ = root.Remove(part)
		}
		if again := wrong && !check || r.Call.API.Retryable(err); !again || try == maxTries || !async.Sleep(ctx, r.Call.Clock, time.Second) {
			return false, err
		}
		check = wrong
	}
	if err := root.Chtimes(part, time.Time{}, v.Date()); err != nil { // some network shares do not allow it
		r.Call.Screen.Say("lanjobs: cannot set the date of %s: %v", task.ShowFile(v.Name), err)
	}
	r.mu.Lock() // on a case-insensitive file system, a.txt and A.txt are the same file
	defer r.mu.Unlock()
	if _, err := root.Lstat(name); err == nil && !replace {
		return false, errors.Join(errDiffers, root.Remove(part))
	}
	if gated {
		err = r.Gate.Admit(ctx, v)
	}
	if err == nil {
		err = r.keepReplaced(ctx, v, top)
	}
	if _, unmoved := errors.AsType[*replaced.KeepError](err); unmoved {
		err = &nameError{err, false}
	}
	if err != nil {
		return false, errors.Join(err, root.Remove(part))
	}
	if err := root.Rename(part, name); err != nil {
		_ = root.Remove(part)
		return false, refusedName(name, err)
	}
	return true, nil
}

// refusedName explains why a complete file could not get its name.
func refusedName(name string, err error) error {
	if rule := names.Storable("windows", name); rule != nil {
		return &nameError{fmt.Errorf("the disk refuses this name; exFAT, NTFS and many shares follow the rule that %w", rule), true}
	}
	return &nameError{fmt.Errorf("the file cannot get its name: %w", cmp.Or(errors.Unwrap(err), err)), false}
}

// nameError means that a folder does not take a file under its name. Another download would not help now.
type nameError struct {
	error
	forGood bool // the name is the reason, and not a file that has it
}

func (e *nameError) Unwrap() error { return e.error }

// isFolderError reports whether a download has failed because of the folder into which it writes.
func isFolderError(err error) bool {
	_, onDisk := errors.AsType[*fs.PathError](err)
	_, refused := errors.AsType[*nameError](err)
	return onDisk || refused
}

// haveFile reports whether the folder already contains the file. It returns errDiffers if a file of that name has other content, unless
// it is to be replaced.
func (r *Results) haveFile(ctx context.Context, root *os.Root, name string, f task.File, replace bool) (bool, error) {
	info, err := root.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	if info.Mode().IsRegular() && info.Size() == f.Size {
		file, err := root.Open(name)
		if err != nil {
			return false, err
		}
		defer file.Close()
		if sum, _, err := filestore.Measure(ctx, file); err != nil || sum == f.Sum {
			_ = fsync.Contents(file) // the cluster may delete its copies next; Windows cannot sync a file that is only read
			return err == nil && !(replace && r.differsInFacts(info, f)), err
		}
	}
	if replace {
		return false, nil
	}
	return false, errDiffers
}

// differsInFacts reports whether a file with the right content lacks the date or mode that the task left. Changing those may have been the
// task's whole work.
func (r *Results) differsInFacts(there fs.FileInfo, f task.File) bool {
	const dateStep = 2 * time.Second // FAT stores no finer dates
	if filestore.IsSealed(fs.FileMode(f.Perm()), f.Date()) {
		return false // the task had a link into the file store, whose date and mode are not the original's
	}
	if f.Modified != 0 && there.ModTime().Sub(f.Date()).Abs() > dateStep {
		return true
	}
	mode := there.Mode().Perm()
	return r.Call.Machine.GOOS != "windows" && (mode&0o100 != modeOf(f)&0o100 || mode&0o044&^modeOf(f) != 0)
}

// modeOf returns the mode with which a result is created, before the umask applies. The group and others get no permission if they could not
// read the task's file. The owner may always write.
func modeOf(f task.File) fs.FileMode {
	mode := fs.FileMode(0o666)
	if f.Executable() {
		mode = 0o777
	}
	for _, class := range []fs.FileMode{0o070, 0o007} {
		if fs.FileMode(f.Perm())&class&0o444 == 0 {
			mode &^= class
		}
	}
	return mode
}

// resumePart downloads the rest of a partial file and verifies its checksum. If check is set, the machines that send the file
// first verify the checksum of their stored copy.
func (r *Results) resumePart(ctx context.Context, root *os.Root, name string, v apitype.ResultView, check bool) error {
	file, err := root.OpenFile(name, os.O_RDWR|os.O_CREATE, modeOf(v.File))
	if err != nil {
		return err
	}
	part, err := filestore.Continue(file)
	if err != nil {
		return err
	}
	defer part.Close()
	if part.Size() < v.Size {
		query := url.Values{"check": {fmt.Sprint(check)}}
		if r.Failed {
			query.Set("failed", "1")
		}
		rest := apitype.DownloadResult.At(r.Job, v.Stage, v.Shard, v.Name).Where(query)
		rest.Range = fmt.Sprintf("bytes=%d-", part.Size())
		resp, err := r.Call.API.Open(ctx, rest.Request)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		err = filestore.CopyN(ctx, part, resp.Body, v.Size-part.Size())
		if _, onDisk := errors.AsType[*fs.PathError](err); onDisk {
			return err
		} else if err != nil {
			return fmt.Errorf("%w (%v)", client.ErrBroken, err)
		}
	}
	return part.Finish(ctx, v.Sum)
}
