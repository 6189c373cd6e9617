package jobfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/names"
	"lanjobs/task/text/wording"
)

// This file is for the patterns of files that have a placeholder. Each shard gets only what they match for its items.

const (
	maxNamedMissing   = 10  // how many missing files an error names
	maxCountedMissing = 100 // after so many, the rest of a list is not looked at
)

// takeOwnPatterns returns those patterns of a scope's files that have a placeholder, and keeps the matcher from them. A pattern that matches
// a file as it is written has none. st is nil for the top level of a job with stages.
func (a *attacher) takeOwnPatterns(s *scope, st *task.StageSpec) (own []*ownPattern) {
	patterns, _ := s.values["files"].([]string)
	table := cmp.Or(s.table, &itemlist.List{})
	isEmptyNow := slices.ContainsFunc(a.diags.all, func(d task.Diagnostic) bool { return d.NoItems })
	for i, written := range patterns {
		if isEmptyNow && mayHavePlaceholder(written) { // the list of a schedule may get its items later
			s.ownPatterns = append(s.ownPatterns, i)
			continue
		}
		p := newOwnPattern(written, a.places.owner(s, fmt.Sprintf("files[%d]", i)), table)
		mayBeMistyped := p.unknown != "" && st != nil && len(st.Items) > 0
		isPlain := len(p.vars) == 0 && !mayBeMistyped
		if isPlain || names.IsAbsolute(written) || a.matchesAsWritten(written) {
			continue
		}
		s.ownPatterns = append(s.ownPatterns, i)
		what, suggestion := a.whyNotOwn(p, st, table)
		if what != "" {
			a.refuseOwn(p, what, suggestion)
			continue
		}
		for _, warning := range p.warnings {
			a.remarks.addSlip("files: " + warning)
		}
		own = append(own, p)
	}
	return own
}

func (a *attacher) matchesAsWritten(pattern string) bool {
	found, _ := findAny(pattern, func(one string) (glob.Matches, error) { return a.folder.find(a.folder.dir, one, true) }) // {//} is no valid path
	return len(found.Files) > 0
}

// whyNotOwn says why a stage cannot have a pattern, and what to write. It returns "" if it can.
func (a *attacher) whyNotOwn(p *ownPattern, st *task.StageSpec, table *itemlist.List) (what, suggestion string) {
	usesShard := slices.Contains(p.vars, shardVar)
	switch {
	case len(p.vars) == 0:
		what, suggestion = noColumn(p.unknown, table)
		return "matches no file. It " + what, suggestion
	case st == nil:
		return "has a placeholder, but the top level sends its files to all stages", "write it in the stage that has the list"
	case st.Workdir != "":
		return "has a placeholder, but a task with a workdir reads its inputs there", "remove this pattern, or remove the workdir to send the files"
	case st.ShardsFrom != "" || st.Broadcast:
		return "has a placeholder, but the tasks are not known when the job is submitted", "send the files to all tasks, with * for the placeholder"
	case len(st.Items) == 0 && slices.ContainsFunc(p.vars, task.IsItemVar):
		return "has a placeholder, but there is no list", "add --each, --lines or --csv; in a job file, the key shards"
	case usesShard && (st.Size > 0 || st.Range != nil || a.o.Survey != nil):
		return "has the number of the task, which is not fixed with shards.size or --sync", "name the files after the item"
	}
	return p.badVariable(table)
}

func (a *attacher) refuseOwn(p *ownPattern, what, suggestion string) {
	a.diags.refuseFile(p.path, "files", p.written, what, suggestion)
}

// addOwnFiles gives a stage the files of its items. Call it when the spec has the files that all shards get.
func (a *attacher) addOwnFiles(spec *task.Spec, st *task.StageSpec, s *scope, patterns []*ownPattern) {
	finder := newOwnFinder(a.folder)
	if a.o.Survey != nil {
		finder.folder.sendsEmpty = false // the lists decide whether an item is up to date
		a.o.Survey.OwnFiles = func(item string) ([][]string, error) { return finder.filesOf(patterns, item) }
		return
	}
	common := map[string]bool{}
	for _, f := range slices.Concat(spec.Files, st.Files) {
		common[f.Name] = true
	}
	places := map[string]int{}
	var all []ownMatches
	for _, p := range patterns {
		found := a.matchAll(finder, p, st)
		if kept := found.remove(common); kept == 0 && len(found.removed) > 0 {
			a.remarks.addLeftOut(fmt.Sprintf("all tasks get the files of %s, such as %s, because another pattern sends them too",
				task.ShowFile(p.written), task.ShowFile(found.removed[0])))
		}
		for _, name := range slices.Concat(found.names...) {
			places[name] = 0
		}
		all = append(all, found)
	}
	sorted := slices.Sorted(maps.Keys(places))
	if len(sorted) == 0 || a.diags.count() > 0 {
		return
	}
	for i, name := range sorted {
		places[name] = i
	}
	files := a.describe(s, "files", sorted)
	if files == nil {
		return
	}
	st.OwnFiles.Files = files
	for _, found := range all {
		matches := task.Map(found.names, func(match []string) []int { return task.Map(match, func(name string) int { return places[name] }) })
		st.OwnFiles.Patterns = append(st.OwnFiles.Patterns, task.OwnPattern{Matches: matches, MatchOf: found.matchOf})
	}
}

// ownMatches is task.OwnPattern with the names of files.
type ownMatches struct {
	names   [][]string
	matchOf []int
	removed []string
}

// remove takes some files out of all matches, and returns how many stay.
func (m *ownMatches) remove(files map[string]bool) (kept int) {
	for i, match := range m.names {
		m.names[i] = slices.DeleteFunc(match, func(name string) bool {
			if files[name] {
				m.removed = append(m.removed, name)
			}
			return files[name]
		})
		kept += len(m.names[i])
	}
	return kept
}

// matchAll returns what a pattern matches for each item of a stage. It records an error if it finds nothing for one of them.
func (a *attacher) matchAll(finder *ownFinder, p *ownPattern, st *task.StageSpec) (m ownMatches) {
	var missing []string
	var omitted, omittedOfMissing []task.Omission
	known := map[string]int{}
	empty := 0
	total := 0
	needed := map[string]bool{}                                 // the files that the job cannot leave out
	for position := range min(st.Positions(), task.MaxShards) { // package validate refuses more
		if len(missing) > maxCountedMissing {
			break
		}
		item := ""
		if position < len(st.Items) {
			item = st.Items[position]
		}
		filled, err := p.fill(item, position)
		if filled == "" {
			empty++
		}
		if place, is := known[filled]; is && err == nil {
			m.matchOf = append(m.matchOf, place)
			continue
		}
		var found glob.Matches
		if err == nil {
			found, err = finder.find(filled)
		}
		total += len(found.Files)
		for _, name := range found.Files {
			if !a.folder.packages.incidental[name] {
				needed[name] = true
			}
		}
		if total > maxOwnMatches {
			err = errors.New("matches too many files")
		}
		if len(needed) > task.MaxFiles {
			what := fmt.Sprintf("matches more than %d files, which is the limit for a job", task.MaxFiles)
			wayOut := validate.WayToSplit(st) + ", or send archives that the command unpacks"
			if a.o.FromFlags { // only the message is shown
				what += ". To stay within it, " + wayOut
			}
			a.refuseOwn(p, what, wayOut)
			return ownMatches{}
		}
		if err != nil {
			a.refuseOwn(p, reason(err), a.hintForOwn(p, err))
			return ownMatches{}
		}
		if filled != "" && len(found.Files) == 0 {
			missing = append(missing, names.Quote(unescapePattern(filled)))
			omittedOfMissing = append(omittedOfMissing, found.LeftOut...)
		}
		omitted = append(omitted, found.LeftOut...)
		known[filled] = len(m.names)
		m.matchOf = append(m.matchOf, len(m.names))
		m.names = append(m.names, found.Files)
	}
	switch {
	case len(missing) > 0 && p.unknown != "":
		what, suggestion := noColumn(p.unknown, itemlist.Of(st))
		a.refuseOwn(p, "matches no file for "+missing[0]+". It "+what, suggestion)
	case len(missing) > 0:
		a.refuseOwn(p, "matches no file for "+showMissing(missing)+andLeftOut(omittedOfMissing), whereLooked(a.folder.dir, ""))
	case empty > 0:
		a.remarks.addLeftOut(fmt.Sprintf("%s sends no file for %s with an empty cell", task.ShowFile(p.written), wording.Count(empty, "row")))
	}
	a.remarks.addOmissions(omitted, slices.Sorted(slices.Values(slices.Concat(m.names...))))
	return m
}

func showMissing(missing []string) string {
	if len(missing) <= maxCountedMissing {
		return wording.FirstFew(missing, maxNamedMissing, ", ")
	}
	return fmt.Sprintf("%s and at least %d more", strings.Join(missing[:maxNamedMissing], ", "), len(missing)-maxNamedMissing)
}

// maxOwnMatches bounds the memory for a pattern whose matches overlap. A spec could not hold more.
const maxOwnMatches = task.MaxSpecBytes / 2

func (a *attacher) hintForOwn(p *ownPattern, err error) string {
	if _, isOutside := errors.AsType[outsideError](err); isOutside {
		return "start in a folder above the files, or link them into this one. If all machines have the file at that path, remove this pattern"
	}
	return a.folder.disk.hintFor(p.written, err)
}

// ownFinder finds the files of items.
type ownFinder struct {
	folder jobFolder
	// long has the lists of at least longList files that filesOf has found, by their filled patterns. Many rows may name one folder.
	long map[string][]string
}

const longList = 16

func newOwnFinder(folder *jobFolder) *ownFinder {
	f := &ownFinder{folder: *folder, long: map[string][]string{}}
	f.folder.disk.index = &glob.Index{}
	f.folder.hasCells = true
	return f
}

// find returns what a result of ownPattern.fill matches. The files are sorted.
func (f *ownFinder) find(filled string) (glob.Matches, error) {
	if filled == "" {
		return glob.Matches{}, nil
	}
	f.folder.disk.visited = 0 // the limit is for each item
	found, err := findAny(filled, func(one string) (glob.Matches, error) { return f.folder.find(f.folder.dir, one, true) })
	slices.Sort(found.Files)
	found.Files = slices.Compact(found.Files)
	if i := slices.IndexFunc(found.Files, func(name string) bool { return names.Unfit(name) != "" }); i >= 0 {
		return glob.Matches{}, errors.New("matches a file whose name is not UTF-8: " + names.Quote(found.Files[i]))
	}
	return found, err
}

// filesOf implements Survey.OwnFiles.
func (f *ownFinder) filesOf(patterns []*ownPattern, item string) (lists [][]string, err error) {
	for _, p := range patterns {
		filled, err := p.fill(item, 0)
		var files []string
		if err == nil {
			files, err = f.findOnce(filled)
		}
		if err != nil {
			return nil, fmt.Errorf("%s %s", names.Quote(p.written), reason(err))
		}
		if filled != "" && len(files) == 0 {
			return nil, fmt.Errorf("%s matches no file for %s", names.Quote(p.written), names.Quote(unescapePattern(filled)))
		}
		lists = append(lists, files)
	}
	return lists, nil
}

func (f *ownFinder) findOnce(filled string) ([]string, error) {
	if known := f.long[filled]; known != nil {
		return known, nil
	}
	found, err := f.find(filled)
	if err == nil && len(found.Files) >= longList {
		f.long[filled] = found.Files
	}
	return found.Files, err
}
