package workspace

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/glob"
)

var errTooManyCovered = invalid("checkpoint_files names more than %d files; %s", task.MaxResults, task.UseAnArchive)

// coveredFiles is what the patterns of checkpoint_files cover in a directory.
type coveredFiles struct {
	stamps    map[string]files.Stamp         // of the files, by name
	empty     map[string]bool                // the folders with nothing to save in them
	links     map[string]task.CheckpointLink // the relative links, which may also come back as copies
	required  map[string]task.CheckpointLink // the absolute links, and the others on their routes
	databases map[string]bool                // the files that are SQLite databases
	journals  map[string]journal             // they are in stamps too
	wanted    []string                       // checkpoint_files, and the patterns that they mean behind absolute links
	patterns  []string                       // wanted, the required links, and the names that journals can have
}

// names returns the files and the empty folders.
func (found *coveredFiles) names() []string {
	return slices.AppendSeq(slices.Collect(maps.Keys(found.stamps)), maps.Keys(found.empty))
}

func (found *coveredFiles) has(name string) bool {
	_, isFile := found.stamps[name]
	return isFile || found.empty[name]
}

func (found *coveredFiles) isJournal(name string) bool { return found.journals[name] != journal{} }

func (found *coveredFiles) isTooMany() bool {
	return len(found.stamps)+len(found.empty) > task.MaxResults
}

func (w *Workspace) listCovered() (*coveredFiles, error) {
	found := &coveredFiles{
		stamps:    map[string]files.Stamp{},
		empty:     map[string]bool{},
		links:     map[string]task.CheckpointLink{},
		required:  map[string]task.CheckpointLink{},
		databases: map[string]bool{},
		journals:  map[string]journal{},
		wanted:    slices.Clone(w.CheckpointFiles),
		patterns:  slices.Clone(w.CheckpointFiles),
	}
	for i := 0; i < len(found.wanted); i++ { // a link may add to the list
		pattern := found.wanted[i]
		top := glob.Dir(pattern + "/*")
		if !filepath.IsLocal(top) {
			return nil, invalid("checkpoint_files: %s is not in the directory of the task", task.ShowFile(top))
		}
		if _, err := w.addTop(found, pattern, top); err != nil {
			return nil, err
		}
	}
	if err := w.checkRequired(found); err != nil {
		return nil, err
	}
	return found, w.addJournals(found)
}

// addCovered adds what a pattern covers at or below a name, and reports whether there is any. It follows links.
func (w *Workspace) addCovered(found *coveredFiles, pattern, name string) (isAny bool, err error) {
	isCovered := Covers([]string{pattern}, name)
	if !isCovered && !mayLeadTo(pattern, name) {
		return false, nil
	}
	stamp, err := w.stampAt(name)
	switch {
	case errors.Is(err, fs.ErrNotExist), !isCovered && !stamp.Mode.IsDir():
		return false, nil
	case err != nil:
		return false, cannotSave(name, err)
	case !stamp.Mode.IsDir() && !stamp.Mode.IsRegular(): // a socket or a pipe has no content
		return false, nil
	case isCovered && task.BadFileName(name) != "":
		return false, invalid("checkpoint_files: the name %s %s", task.ShowFile(name), task.BadFileName(name))
	case found.isTooMany():
		return false, errTooManyCovered
	}
	if isCovered {
		w.noteLink(found, name)
	}
	if stamp.Mode.IsRegular() {
		found.stamps[name] = stamp
		return true, nil
	}
	entries, err := w.readCoveredDir(name)
	if err != nil {
		return false, cannotSave(name, err)
	}
	for _, e := range entries {
		below := path.Join(name, e.Name())
		if !isWorthAVisit(pattern, below, e.Type()) {
			continue
		}
		add := w.addCovered
		if e.Type()&fs.ModeSymlink != 0 {
			add = w.addLink
		}
		isSaved, err := add(found, pattern, below)
		if err != nil {
			return false, err
		}
		isAny = isAny || isSaved
	}
	if isCovered && !isAny {
		found.empty[name] = true
	}
	return isAny || isCovered, nil
}

// readCoveredDir returns the entries of a folder, sorted by name.
func (w *Workspace) readCoveredDir(name string) ([]fs.DirEntry, error) {
	dir, err := w.OpenCovered(name)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	entries, err := dir.ReadDir(-1)
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, err
}

// isWorthAVisit reports whether a pattern covers an entry of a folder, or may cover something below it. It needs no look at the disk.
func isWorthAVisit(pattern, name string, kind fs.FileMode) bool {
	if Covers([]string{pattern}, name) {
		return true
	}
	mayLoop := kind&fs.ModeSymlink != 0 && strings.Contains(pattern, "**")
	return !kind.IsRegular() && !mayLoop && mayLeadTo(pattern, name)
}

// leadsOut reports whether a link has a target that OpenFile does not follow.
func (w *Workspace) leadsOut(link string) bool {
	target, err := os.Readlink(filepath.Join(w.Dir, link))
	return err == nil && (filepath.IsAbs(target) || !filepath.IsLocal(filepath.Join(path.Dir(link), target)))
}

// mayLeadTo reports whether a pattern may match something below a folder.
func mayLeadTo(pattern, folder string) bool {
	if folder == "." {
		return true
	}
	parts := strings.Split(pattern, "/")
	for i, name := range strings.Split(folder, "/") {
		if parts[i] == "**" {
			return true
		}
		if i == len(parts)-1 || !glob.Match(parts[i], name) {
			return false
		}
	}
	return true
}

func cannotSave(name string, err error) error {
	return task.NewProblem(task.ErrInvalid, fmt.Sprintf("%s cannot be saved: %v", task.ShowFile(name), files.Reason(err)), "")
}
