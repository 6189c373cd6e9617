package workspace

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
)

// This file watches the restored files that their task had deleted at a stop (task.RevivedFile). A lock or scratch file is then left alone,
// and a good state is written again. But make takes its half target for finished, so that the file is used and never written.

// revivedFile is a task.RevivedFile in the directory. Workspace.revivedMu protects it.
type revivedFile struct {
	task.RevivedFile
	Stamp files.Stamp // after it was restored; zero if the checkpoint no longer has it
	// Accessed is the access time that any read would change, in nanoseconds since 1970. It is 0 if the file system may hide a read.
	Accessed int64

	isWritten bool
	handle    *os.File // shows what has become of the file after it has lost its name; may be nil
}

// watchRevived begins to watch the files of a checkpoint that has just been restored.
func (w *Workspace) watchRevived(set *task.CheckpointFiles) {
	showsReads := len(set.Revived) > 0 && w.showsReads()
	for _, mark := range set.Revived {
		f := &revivedFile{RevivedFile: mark}
		if showsReads {
			f.Accessed = backdateAccess(filepath.Join(w.Dir, f.Name))
		}
		f.Stamp, _ = w.stampAt(f.Name) // a missing file keeps the zero stamp
		w.Revived = append(w.Revived, f)
	}
	w.ReviewRevived()
}

// backdateAccess gives a file an access time that even a mount with relatime updates, and returns it. It returns 0 after an error.
func backdateAccess(path string) int64 {
	longAgo := time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)
	if err := os.Chtimes(path, longAgo, time.Time{}); err != nil {
		return 0
	}
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return accessTime(info)
}

// ReviewRevived notes what the task has done to the watched files, and returns the value of Revived for a checkpoint of this moment.
func (w *Workspace) ReviewRevived() (marks []task.RevivedFile) {
	w.revivedMu.Lock()
	defer w.revivedMu.Unlock()
	for _, f := range w.Revived {
		w.review(f)
		if !f.isWritten && (f.WasUsed || w.Has(f.Name)) {
			marks = append(marks, f.RevivedFile)
		}
	}
	return marks
}

func (w *Workspace) review(f *revivedFile) {
	if f.isWritten {
		return
	}
	is, err := w.stampAt(f.Name)
	hasName := err == nil
	if hasName && is.Inode != f.Stamp.Inode {
		f.noteWritten()
		return
	}
	if hasName && f.handle == nil && runtime.GOOS != "windows" { // there a handle would keep the task from opening the file for itself alone
		f.handle, _ = w.OpenFile(f.Name) // without it, a deleted file counts as used where reads show
	}
	info, err := w.statRevived(f)
	switch {
	case err != nil:
		f.WasUsed = f.WasUsed || f.showsReads()
	case info.Size() != f.Stamp.Size || info.ModTime().UnixNano() != f.Stamp.Modified:
		f.noteWritten()
	case f.showsReads() && accessTime(info) != f.Accessed || hasOtherName(info, hasName):
		f.WasUsed = true
	}
}

func (f *revivedFile) showsReads() bool { return f.Accessed != 0 }

// UnseenRevived returns the watched files whose use would lead to no warning, because a read of them leaves no trace here.
func (w *Workspace) UnseenRevived() (names []string) {
	w.revivedMu.Lock()
	defer w.revivedMu.Unlock()
	for _, f := range w.Revived {
		if !f.showsReads() && !f.WasUsed && w.Has(f.Name) {
			names = append(names, f.Name)
		}
	}
	return names
}

func (w *Workspace) statRevived(f *revivedFile) (fs.FileInfo, error) {
	if f.handle != nil {
		return f.handle.Stat()
	}
	return os.Stat(filepath.Join(w.Dir, f.Name))
}

func (f *revivedFile) noteWritten() {
	f.isWritten = true
	f.close()
}

func (f *revivedFile) close() {
	if f.handle != nil {
		_ = f.handle.Close() // it was only read
		f.handle = nil
	}
}

// UsedRevived returns a watched file that no attempt has written, and that one has read or this one leaves as a result, or "". Call it before
// the results are saved, which changes their dates.
func (w *Workspace) UsedRevived() string {
	marks := w.ReviewRevived()
	if len(marks) == 0 {
		return ""
	}
	delivered := w.deliveredInodes()
	for _, mark := range marks {
		stamp, err := w.stampAt(mark.Name)
		if mark.WasUsed || err == nil && delivered[stamp.Inode] {
			return mark.Name
		}
	}
	return ""
}

// deliveredInodes identifies the results and reports by inode, because a result may be a link to a watched file.
func (w *Workspace) deliveredInodes() map[uint64]bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	inodes := map[uint64]bool{}
	for _, pattern := range slices.Concat(w.Results, w.Reports) {
		found, _ := w.findWithFolder(pattern) // SaveAll meets the same errors
		for _, name := range found.Files {
			stamp, err := w.stampAt(name)
			if err == nil {
				inodes[stamp.Inode] = true
			}
		}
	}
	return inodes
}

// CloseRevived ends the watch.
func (w *Workspace) CloseRevived() {
	w.revivedMu.Lock()
	defer w.revivedMu.Unlock()
	for _, f := range w.Revived {
		f.close()
	}
}
