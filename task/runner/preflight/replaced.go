package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/runner/sent"
)

// A user may have edited a script in a workdir since the submit, and the job has only the older text. So a file that lanjobs has not written
// is kept before a job's file takes its place. Only the node knows which files those are, and only the task's user may open them.

// errNeedsHistory means that a file is in the way, and the request does not say whose it is.
var errNeedsHistory = errors.New("the history of the workdir is needed")

// maxLooks is how often a file is read that changes while it is being kept.
const maxLooks = 20

// replace gives a draft the name of a job's file. It returns a line that tells the user where the earlier file is, or "".
func (s *Request) replace(root *os.Root, draft, name string) (note string, err error) {
	for range maxLooks {
		note, err = s.replaceOnce(replaced.Workdir{Root: root, Now: s.Now}, draft, name)
		hasVanished := errors.Is(err, fs.ErrNotExist) && isMissing(root, name)
		if !errors.Is(err, replaced.ErrChanged) && !hasVanished {
			break
		}
	}
	return note, err
}

func isMissing(root *os.Root, name string) bool {
	_, err := root.Lstat(name)
	return errors.Is(err, fs.ErrNotExist)
}

func (s *Request) replaceOnce(w replaced.Workdir, draft, name string) (note string, err error) {
	history := cmp.Or(s.History, &sent.History{})
	kept, err := replaced.Replace(replaced.Replacement{Root: w.Root, Name: name, Draft: draft, Keeper: w, IsDisposable: history.HasWritten})
	if kept.Path == "" {
		return "", err
	}
	return fmt.Sprintf("lanjobs: note: the job's file %s has replaced a different one; the earlier file is kept as %s on %s\n",
		task.ShowFile(name), task.ShowFile(kept.Path), s.Node), err
}

// lacksHistory reports whether a file has a name, and the request cannot tell whose it is.
func (s *Request) lacksHistory(root *os.Root, name string) bool {
	info, err := root.Lstat(name)
	return s.History == nil && err == nil && hasContent(info)
}

// hasContent reports whether anything is lost with a file. A link that is replaced leaves its target as it is.
func hasContent(info fs.FileInfo) bool { return info.Mode().IsRegular() && info.Size() > 0 }
