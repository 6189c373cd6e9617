package guess

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/spec/shell"
)

// This file is for the files that each task needs for its own item.

// unsentItems is for lines or cells that name files or folders. They are text, so nothing sends these.
func (s *stage) unsentItems() []Finding {
	if len(s.sample) == 0 || len(s.ItemFiles) > 0 || !s.listsLocalFiles() {
		return nil
	}
	onlyPrints := !slices.ContainsFunc(s.run.calls, func(c call) bool { return !listed(namesNoFile, c.name()) && !shell.IsSh(c.program()) })
	found := Finding{Kind: UnsentItems, IsData: true}
	for i, cell := range s.cells(s.Items[0]) {
		name := path.Clean(filepath.ToSlash(cell))
		isRead := slices.ContainsFunc(s.uses, func(u use) bool { return u.role <= asArgument && u.file == name })
		isOutput := s.writes(name) || s.keeps(name, s.firstItem())
		needsNoFile := isOutput || onlyPrints && !s.job.isTyped()
		isUnneeded := needsNoFile && !isRead
		if !s.isHere(cell) || s.gets(name) || isUnneeded {
			continue
		}
		unit, placeholder := "lines", "{}"
		switch {
		case len(s.Columns) > 0:
			unit, placeholder = "cells", "{"+itemlist.Of(s.StageSpec).NameOf(i)+"}"
		case !s.job.isTyped():
			unit = "items"
		}
		found.What = cmp.Or(found.What, fmt.Sprintf("%s are text, so %s and the others are not sent.", unit, task.ShowFile(cell)))
		found.Names = append(found.Names, placeholder)
	}
	if found.Names == nil {
		return nil
	}
	return []Finding{found}
}

func (s *stage) cells(item string) []string {
	if len(s.Columns) == 0 {
		return []string{item}
	}
	cells := task.SplitRow(item)
	return cells[:min(len(cells), len(s.Columns))]
}

// listsLocalFiles reports whether most of the first items name something in the job's folder, or have a cell that does.
func (s *stage) listsLocalFiles() bool {
	found := 0
	for _, item := range s.Items[:len(s.sample)] {
		if slices.ContainsFunc(s.cells(item), s.isHere) {
			found++
		}
	}
	return 2*found > len(s.sample)
}

// unsentCompanions is for names such as {.}.srt. A pattern with a placeholder must match for each item, so all of the sample need one.
// It leaves out what the findings of unsentItems already send.
func (s *stage) unsentCompanions(items []Finding) []Finding {
	found := Finding{Kind: UnsentCompanion, IsData: true}
	var shown []string
	for _, u := range s.checkedUses() {
		pattern, fits := s.withPlaceholders(u.name)
		isInItem := len(items) > 0 && slices.ContainsFunc(items[0].Names, func(item string) bool { return isWithin(pattern, item) })
		if !fits || isInItem || len(s.sample) == 0 {
			continue
		}
		_, matches := s.localFiles(u, u.file)
		if len(matches) == 0 || !s.needs(u, matches[0]) || !s.lacksForEachItem(u) {
			continue
		}
		if !s.isHere(u.file) {
			pattern = frameNumber().ReplaceAllString(pattern, "*")
		}
		if !slices.Contains(found.Names, pattern) {
			found.Names = append(found.Names, pattern)
			shown = append(shown, matches[0])
		}
	}
	if len(shown) == 0 {
		return nil
	}
	found.What = notSent(shown)
	return []Finding{found}
}

// lacksForEachItem reports whether each item of the sample has the files of a use here, and its task does not get them.
func (s *stage) lacksForEachItem(u use) bool {
	common := newFileSet(s.job.Spec.Files, s.Files)
	for position, item := range s.sample {
		own := newFileSet(s.FilesAt(position))
		isGot := func(name string) bool { return common.has(name) || own.has(name) || s.getsIndirectly(name) }
		_, matches := s.localFiles(u, path.Clean(fill(u.name, item)))
		if len(matches) == 0 || slices.ContainsFunc(matches, isGot) {
			return false
		}
	}
	return true
}

// suffixOf has the end of the placeholder for each part of a path.
var suffixOf = map[task.Part]string{task.PartRoot: ".", task.PartName: "/", task.PartStem: "/.", task.PartDir: "//"}

// withPlaceholders returns a name as a pattern of files. fits is false unless the name has variables, and all have a placeholder.
func (s *stage) withPlaceholders(name string) (pattern string, fits bool) {
	placeholders := map[string]string{"LANJOBS_ITEM": "{}"}
	for part, suffix := range suffixOf {
		placeholders[task.ColumnPrefix+string(part)] = "{" + suffix + "}"
	}
	for i, column := range s.Columns { // a column takes over the variable of a part
		heading := itemlist.Of(s.StageSpec).NameOf(i)
		placeholders[task.ColumnVar(column)] = "{" + heading + "}"
		for part, suffix := range suffixOf {
			placeholders[task.PartVar(column, part)] = "{" + heading + suffix + "}"
		}
	}
	pattern, _ = task.ExpandVars(name, maxWordBytes, func(variable string) (string, bool) { // too long a name becomes ""
		placeholder, found := placeholders[variable]
		return placeholder, found
	})
	return pattern, pattern != name && !strings.Contains(pattern, "${")
}
