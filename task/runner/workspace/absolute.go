package workspace

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
)

// This file decides which absolute links a checkpoint accepts. Each must come back as a link, together with the other links on its route,
// and must then lead to what it does now. A copy in its place would not do: ln -sfn would put the next link into the copied folder.

// addLink adds what a pattern covers at or below a link in a folder, and reports whether there is any.
func (w *Workspace) addLink(found *coveredFiles, pattern, name string) (isAny bool, err error) {
	isCovered := Covers([]string{pattern}, name)
	r, isAbsolute := w.absoluteRoute(path.Dir(name), name)
	switch {
	case isAbsolute && isCovered:
		return w.addCoveredLink(found, pattern, name, r)
	case isAbsolute:
		return w.addWithTarget(found, pattern, name, r)
	case isCovered && w.leadsOut(name):
		return false, refuseLink(name)
	}
	return w.addCovered(found, pattern, name)
}

// addTop adds what a pattern covers at or below top, its part before the first wildcard, and reports whether there is any. Any folder in
// top may be a link.
func (w *Workspace) addTop(found *coveredFiles, pattern, top string) (isAny bool, err error) {
	r, isAbsolute := w.absoluteRoute(".", top)
	switch {
	case !isAbsolute:
		return w.addCovered(found, pattern, top)
	case Covers([]string{pattern}, top) && w.isDangling(top):
		found.requireLinks(r)
		return false, nil
	}
	return w.addWithTarget(found, pattern, top, r)
}

// absoluteRoute returns the route to a name, and whether it has an absolute link beyond a folder of that name.
func (w *Workspace) absoluteRoute(folder, name string) (route, bool) {
	if !keepsLinks {
		return route{}, false
	}
	r, _ := w.routeTo(name)
	toFolder, _ := w.routeTo(folder)
	beyond := r.links[min(len(toFolder.links), len(r.links)):]
	return r, slices.ContainsFunc(beyond, task.CheckpointLink.IsAbsolute)
}

// addCoveredLink adds a link that a folder or a wildcard covers. Nobody has asked for its target, which may be a large data set.
func (w *Workspace) addCoveredLink(found *coveredFiles, pattern, name string, r route) (isAny bool, err error) {
	mayCoverItsFiles := func(wanted string) bool { return mayLeadTo(wanted, r.end) && w.isFolder(glob.Escape(r.end)) }
	switch {
	case names.IsBelow(name, r.end): // its copy would have no end
		return false, refuseLink(name)
	case Covers(found.wanted, r.end):
		found.requireLinks(r)
		return w.addCovered(found, pattern, name)
	case w.isDangling(name), w.comesWithJob(r.end):
		found.requireLinks(r)
		return false, nil
	case slices.ContainsFunc(found.wanted, mayCoverItsFiles): // checkRequired decides, once all is listed
		found.requireLinks(r)
		return w.addCovered(found, pattern, name)
	}
	return false, refuseTarget(name, r.end)
}

// addWithTarget adds what a pattern asks for by the name of a link, as latest and latest/*.pt do. The checkpoint gets the same files by their
// own names too, so that the restored link leads to them.
func (w *Workspace) addWithTarget(found *coveredFiles, pattern, name string, r route) (isAny bool, err error) {
	isAny, err = w.addCovered(found, pattern, name)
	if err != nil || !isAny {
		return false, err
	}
	found.requireLinks(r)
	parts := strings.Split(pattern, "/")
	behindLink := parts[min(strings.Count(name, "/")+1, len(parts)):]
	direct := path.Join(glob.Escape(r.end), path.Join(behindLink...))
	if !Covers(found.wanted, r.end) && !slices.Contains(found.wanted, direct) {
		found.wanted = append(found.wanted, direct)
		found.patterns = append(found.patterns, direct)
	}
	return true, nil
}

// requireLinks notes that the links of a route must be restored. No file of the job may then take the place of one.
func (found *coveredFiles) requireLinks(r route) {
	for _, link := range r.links {
		found.required[link.Name] = link
		if !Covers(found.patterns, link.Name) {
			found.patterns = append(found.patterns, glob.Escape(link.Name))
		}
	}
}

// checkRequired returns an error if a required link would replace a copy whose files the checkpoint does not have by their own names.
func (w *Workspace) checkRequired(found *coveredFiles) error {
	if len(found.required) == 0 {
		return nil
	}
	saved := found.names()
	for _, link := range slices.Sorted(maps.Keys(found.required)) {
		r, _ := w.routeTo(link)
		for _, name := range saved {
			isInCopy := names.IsWithin(name, link)
			if isInCopy && !found.has(r.end+name[len(link):]) {
				return refuseTarget(link, r.end)
			}
		}
	}
	return nil
}

func (w *Workspace) isDangling(name string) bool {
	_, err := w.stampAt(name)
	return errors.Is(err, fs.ErrNotExist) && w.Has(name)
}

// NoteLinkTargets remembers what the job has given to a task that has not started yet. A link to it needs no copy.
func (w *Workspace) NoteLinkTargets() {
	if !keepsLinks || len(w.CheckpointFiles) == 0 {
		return
	}
	w.LinkTargets, _ = w.stampsBelow(".") // a link to what is missing here is refused
	maps.DeleteFunc(w.LinkTargets, func(name string, _ Stamp) bool { return w.IsDecided(name) })
}

// comesWithJob reports whether the next attempt gets a file or folder from its job, just as it is now.
func (w *Workspace) comesWithJob(target string) bool {
	if _, isGiven := w.LinkTargets[target]; !isGiven {
		return false
	}
	stamps, err := w.stampsBelow(target)
	for name, stamp := range stamps {
		if w.LinkTargets[name] != stamp {
			return false
		}
	}
	return err == nil
}

// stampsBelow returns the stamps of a name and of all below it. The stamp of a folder shows that something in it was deleted.
func (w *Workspace) stampsBelow(top string) (map[string]Stamp, error) {
	stamps := map[string]Stamp{}
	err := fs.WalkDir(w, top, func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err == nil {
			stamps[name] = stampOfInfo(info)
		}
		return err
	})
	return stamps, err
}

func refuseLink(name string) error {
	return task.NewProblem(task.ErrInvalid, task.ShowFile(name)+" is a link that is absolute or leaves the task's directory, so it cannot be saved",
		"make it a relative link, or let checkpoint_files name only the other files")
}

func refuseTarget(link, target string) error {
	return task.NewProblem(task.ErrInvalid, task.ShowFile(link)+" is a link to "+task.ShowFile(target)+", which the next attempt would not get as it is now, so it cannot be saved",
		"add "+task.ShowFile(target)+" to checkpoint_files, or let it name only the other files")
}
