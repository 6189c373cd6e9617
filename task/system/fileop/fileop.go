// Package fileop renames and deletes files: "a file that is held for a moment fails nothing" (docs/internals/laws.md).
//
// Windows refuses both while a program has the file open without FILE_SHARE_DELETE (Microsoft's pages on DeleteFile and CreateFile). Virus
// scanners and the search index open every new file. So there these functions try again for a short time, as the go command does
// (cmd/internal/robustio). Unlike it, they never wait for a file that does not exist. On other systems they try once.
//
// Each returns the error that package os has returned for the last try.
package fileop

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"
)

// Rename is os.Rename with retries.
func Rename(from, to string) error { return do(func() error { return os.Rename(from, to) }) }

// Remove is os.Remove with retries.
func Remove(path string) error { return do(func() error { return os.Remove(path) }) }

// RemoveAll is os.RemoveAll with retries. The whole tree gets as much time as one file.
func RemoveAll(path string) error { return do(func() error { return os.RemoveAll(path) }) }

// RenameIn is Rename for names that must not lead out of a folder.
func RenameIn(root *os.Root, from, to string) error {
	return do(func() error { return root.Rename(from, to) })
}

// RemoveIn is Remove for a name that must not lead out of a folder.
func RemoveIn(root *os.Root, name string) error { return do(func() error { return root.Remove(name) }) }

// RemoveAllIn is RemoveAll for a name that must not lead out of a folder.
func RemoveAllIn(root *os.Root, name string) error {
	return do(func() error { return root.RemoveAll(name) })
}

// TryRename tries only once. It is for a caller that expects a refusal, or that must not wait.
func TryRename(from, to string) error { return os.Rename(from, to) }

// TryRemove tries only once, like TryRename.
func TryRemove(path string) error { return os.Remove(path) }

// TryRemoveIn is TryRemove for a name that must not lead out of a folder.
func TryRemoveIn(root *os.Root, name string) error { return root.Remove(name) }

func do(operation func() error) error {
	if runtime.GOOS != "windows" {
		return operation()
	}
	return retry(operation)
}

// The pause between two tries doubles from firstPause to longestPause.
const (
	firstPause   = time.Millisecond
	longestPause = 100 * time.Millisecond
)

// retry repeats an operation while Windows says that its file may be in use.
func retry(operation func() error) error {
	var waited time.Duration
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		err := operation()
		if waited >= patienceWith(err) {
			return err
		}
		time.Sleep(pause)
		waited += pause
	}
}

// The error codes of winerror.h.
const (
	errAccessDenied     = syscall.Errno(5)
	errSharingViolation = syscall.Errno(32)
	errLockViolation    = syscall.Errno(33)
)

// patienceWith returns how long an operation that ends with an error of Windows is repeated.
func patienceWith(err error) time.Duration {
	switch code, _ := errors.AsType[syscall.Errno](err); code {
	case errSharingViolation, errLockViolation:
		return 2 * time.Second
	case errAccessDenied: // an open file is in the way or inside the folder; but a lack of rights looks the same, and lasts
		return time.Second
	}
	return 0
}
