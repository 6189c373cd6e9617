package syncer

import (
	"context"
	"path/filepath"
	"slices"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
)

// This file implements --accept. The manifest records an accepted result as if a job had delivered its present content. So the acceptance
// survives a move or a copy of the folder, and ends when the content changes. A result that has shrunk is the exception: see asAcceptedEdit.

// acceptDoubts implements --accept: it clears the doubts of the steps and orphans that Invocation.Accept names, reviews them again, and empties that
// list. If one of those names is no folder and matches no doubt, it clears none and returns a usage error.
func (pl *planner) acceptDoubts(ctx context.Context, orphans []*Step) error {
	if len(pl.inv.Accept) == 0 {
		return nil
	}
	named := newAcceptList(pl.inv.Accept)
	covered := map[*Step][]string{}
	var steps []*Step
	for _, s := range slices.Concat(pl.plan.Steps, orphans) {
		if !s.isInDoubt() {
			continue
		}
		coversItem := named.covers(s.Path)
		for _, path := range pl.resultsInDoubt(s) {
			if named.covers(pl.paths.abs(path)) || coversItem {
				covered[s] = append(covered[s], path)
			}
		}
		if coversItem || len(covered[s]) > 0 {
			steps = append(steps, s)
		}
	}
	if err := named.checkAllUsed(); err != nil {
		return err
	}
	for _, s := range steps {
		pl.accept(ctx, s, covered[s])
	}
	pl.inv.Accept = nil // a second plan of this run must not settle doubts that the user has not seen
	pl.owners.invalidate()
	pl.owners.load()
	return pl.reviewer.checkAll(ctx, steps)
}

// resultsInDoubt returns the manifest paths of the results that a step's doubt concerns. Its verdict names only the first of them.
func (pl *planner) resultsInDoubt(s *Step) (paths []string) {
	e := pl.manifest.get(s.source.path)
	results := e.results
	if s.Action == Adopt {
		results = s.destinationSnapshots()
	}
	for _, r := range results {
		there, err := pl.scanner.fileAt(r.path)
		isTooSmall := there.Size == 0 || pl.inv.hasShrunk(&e, r, there.path, there.Size)
		if err == nil && (there.path == s.doubted || isTooSmall || s.verdict.Kind == Unfinished) {
			paths = append(paths, r.path)
		}
	}
	return paths
}

// accept records the step's results at paths as if a job had delivered their current content, and clears the stop reason or the source doubt of its
// entry.
func (pl *planner) accept(ctx context.Context, s *Step, paths []string) {
	slices.Sort(paths)
	e := pl.manifest.get(s.source.path)
	asDelivered := func(r snapshot) snapshot {
		if _, isAccepted := slices.BinarySearch(paths, r.path); !isAccepted {
			return r
		}
		there, _ := pl.scanner.fileAt(r.path) // a file that cannot be read gets no checksum, and stays in doubt
		if pl.inv.hasShrunk(&e, r, there.path, there.Size) {
			return r.asAcceptedEdit(there.Stamp)
		}
		return snapshot{path: r.path, Size: there.Size, sum: there.checksum(ctx)}.withChangeTag(there.Stamp)
	}
	for i, r := range s.results {
		s.results[i].snapshot = asDelivered(r.snapshot)
	}
	e.results = task.Map(e.results, asDelivered)
	if s.verdict.Kind == Unfinished || s.verdict.Kind == Shrunk { // after Shrunk, no result is as a stopped task has left it
		e.stopped = ""
	}
	e.note = verdict{accepted: s.verdict.accepted || s.verdict.Kind == CutSource, source: s.verdict.source}.String()
	pl.manifest.put(e)
}

// acceptList holds the files and folders of Invocation.Accept, and notes which of them have covered a doubt.
type acceptList struct {
	files  []File
	isUsed map[string]bool // has a key for each of files: its path without links
}

func newAcceptList(files []File) acceptList {
	list := acceptList{files: files, isUsed: map[string]bool{}}
	for _, file := range files {
		list.isUsed[WithoutLinks(file.Path)] = false
	}
	return list
}

// covers reports whether the list names the file at an absolute path, or a folder above it, and marks those names as used for checkAllUsed. An empty
// path is never covered.
func (l acceptList) covers(path string) (isCovered bool) {
	for below := ""; path != below; below, path = path, filepath.Dir(path) {
		key := WithoutLinks(path)
		if _, isNamed := l.isUsed[key]; isNamed {
			l.isUsed[key] = true
			isCovered = true
		}
	}
	return isCovered
}

// checkAllUsed returns a usage error for the first name that has covered no doubt. A folder need not cover any, so that a script can accept
// whatever an optimiser has shrunk there.
func (l acceptList) checkAllUsed() error {
	for _, file := range l.files {
		if !l.isUsed[WithoutLinks(file.Path)] && !isDir(file.Path) {
			return &exit.Error{Code: exit.BadUsage, Detail: "--accept " + task.ShowFile(file.Name) + ": no result there is in doubt. Nothing was accepted or started.",
				Hint: "To list the results in doubt, write --dry-run instead of --accept."}
		}
	}
	return nil
}

// CheckAcceptWithoutItems checks the values of --accept for a run that has no items, and so no doubts.
func CheckAcceptWithoutItems(files []File) error { return newAcceptList(files).checkAllUsed() }
