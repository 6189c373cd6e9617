package preflight

import (
	"cmp"
	"encoding/json"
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
	var editor replaced.Editor
	editorOf := func(v replaced.Version) replaced.Editor {
		editor = cmp.Or(history.EditedBy(v, s.Editor), w.LeftBy(v))
		return editor
	}
	kept, err := replaced.Replace(replaced.Replacement{Root: w.Root, Name: name, Draft: draft, Keeper: w.KeeperFor(editorOf), IsDisposable: history.HasWritten})
	place := task.ShowFile(kept.Path) + " on " + s.Node
	switch {
	case kept.Path == "", editor != "" && !kept.IsNew:
		return "", err
	case editor != "":
		return fmt.Sprintf("lanjobs: note: %s changed while an earlier task ran. If the next task changes it too, only the latest such version is kept. This one is %s\n",
			task.ShowFile(name), place), err
	}
	return fmt.Sprintf("lanjobs: note: the job's file %s has replaced a different one; the earlier file is kept as %s\n", task.ShowFile(name), place), err
}

// lacksHistory reports whether a file has a name, and the request cannot tell whose it is.
func (s *Request) lacksHistory(root *os.Root, name string) bool {
	info, err := root.Lstat(name)
	return s.History == nil && err == nil && hasContent(info)
}

// hasContent reports whether anything is lost with a file. A link that is replaced leaves its target as it is.
func hasContent(info fs.FileInfo) bool { return info.Mode().IsRegular() && info.Size() > 0 }

// Ended describes a task that has ended in a workdir.
type Ended struct {
	Execution task.ExecutionID `json:"execution"`
	Workdir   string           `json:"workdir"`
	Disturbed bool             `json:"disturbed,omitempty"` // see sent.Task
}

// findEdits compares the job's files with what a task has left in their places.
func (s *Request) findEdits() (*Program, error) {
	text, err := s.Ask("edits of "+string(s.Ended.Execution), func() ([]byte, error) {
		root, err := os.OpenRoot(s.Ended.Workdir)
		if err != nil {
			return nil, err
		}
		defer func() { _ = root.Close() }()
		return json.Marshal(s.editsIn(replaced.Workdir{Root: root}))
	})
	if err != nil {
		return nil, err
	}
	p := &Program{}
	return p, json.Unmarshal(text, &p.Edits)
}

func (s *Request) editsIn(w replaced.Workdir) map[string]task.Sum {
	sums := map[string]task.Sum{}
	var edited []replaced.Version
	var unedited []string
	for _, f := range s.Files {
		info, err := w.Root.Lstat(f.Name)
		if err != nil || !hasContent(info) {
			continue
		}
		switch there, err := w.Read(f.Name); {
		case err != nil:
		case there.Sum != sent.SumOf(f):
			edited = append(edited, there)
			sums[f.Name] = there.Sum
		case !s.Ended.Disturbed:
			unedited = append(unedited, f.Name)
		}
	}
	w.NoteLeft(s.Editor, edited, unedited)
	return sums
}
