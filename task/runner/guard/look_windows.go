package guard

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"

	"lanjobs/task/runner/files"
	"lanjobs/task/runner/process"
	"lanjobs/task/runner/workspace"
)

// LooksOnlyWhenHeld means that a look at the files of a running task could disturb it. On Windows, a program may fail to open or replace
// a file that another one has open.
const LooksOnlyWhenHeld = true

// writing returns which of its checkpoint_files a held attempt is writing.
func (g *guard) writing(a *attempt, stopped *stoppedProcesses) process.Writing {
	if stopped == nil {
		return process.Writing{Unknown: "the task was not frozen"}
	}
	return writingIn(a.launch.Dir, a.launch.AutoSaved)
}

func writingIn(dir string, patterns []string) (w process.Writing) {
	names, err := workspace.CoveredNames(os.DirFS(dir), patterns)
	if err != nil { // a file that was not found would count as closed
		return process.Writing{Unknown: err.Error()}
	}
	for _, name := range names {
		path := filepath.Join(dir, name)
		if hasWriter(path) {
			stamp, _ := files.StampOf(path)
			w.Open = append(w.Open, stamp.Inode)
		}
	}
	return w
}

// hasWriter uses that CreateFile without FILE_SHARE_WRITE fails while a file is open or mapped for writing.
func hasWriter(path string) bool {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return false
	}
	handle, err := windows.CreateFile(name, windows.GENERIC_READ, windows.FILE_SHARE_READ|windows.FILE_SHARE_DELETE, nil, windows.OPEN_EXISTING, 0, 0)
	if err == nil {
		_ = windows.CloseHandle(handle)
	}
	return errors.Is(err, windows.ERROR_SHARING_VIOLATION)
}
