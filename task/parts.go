package task

import (
	"slices"
	"strings"
)

// Part is a part of a file's name.
type Part string

// The values of Part, with what they are for in/a.mov.
const (
	PartName Part = "NAME" // a.mov
	PartStem Part = "STEM" // a
	PartDir  Part = "DIR"  // in
	PartRoot Part = "ROOT" // in/a
)

var parts = []Part{PartName, PartStem, PartDir, PartRoot}

// partMark stands between a column and a part in the name of a variable. No heading of a table becomes a name with it before a letter.
const partMark = "__"

// of returns the part of a name, as GNU parallel has it. But a leading dot marks a hidden file, not an extension. Apply calls it for the
// cells in shard_key, so its results must stay as they are.
func (p Part) of(file, separators string) string {
	name := file[strings.LastIndexAny(file, separators)+1:]
	ext := ""
	if i := strings.LastIndexByte(name, '.'); i > 0 {
		ext = name[i:]
	}
	switch p {
	case PartName:
		return name
	case PartStem:
		return strings.TrimSuffix(name, ext)
	case PartRoot:
		return strings.TrimSuffix(file, ext)
	}
	return dirOf(file, separators)
}

// dirOf returns the folder that contains a file or folder, as dirname does.
func dirOf(file, separators string) string {
	bare := strings.TrimRight(file, separators)
	if dir := strings.TrimRight(bare[:strings.LastIndexAny(bare, separators)+1], separators); dir != "" {
		return dir
	}
	if strings.IndexAny(file, separators) == 0 {
		return file[:1]
	}
	return "."
}

// PartVar returns the variable that holds a part of a column's cell: LANJOBS_ITEM_FILE__STEM for the stem of file. A task gets it only if
// it is in the NewVars of its stage.
func PartVar(column string, part Part) string { return ColumnVar(column) + partMark + string(part) }

// partOf returns the place of the column and the part that a variable holds. The place is -1 for any other variable.
func (s *StageSpec) partOf(name string) (int, Part) {
	for _, part := range parts {
		if cell, is := strings.CutSuffix(name, partMark+string(part)); is && !s.HasColumnVar(name) {
			return slices.IndexFunc(s.Columns, func(column string) bool { return ColumnVar(column) == cell }), part
		}
	}
	return -1, ""
}

// HasPartVar reports whether a variable holds a part of a cell of the stage's table.
func (s *StageSpec) HasPartVar(name string) bool {
	column, _ := s.partOf(name)
	return column >= 0
}

// PartVarsIn returns the variables for parts of cells that some texts name, sorted.
func (s *StageSpec) PartVarsIn(texts ...string) []string {
	return slices.DeleteFunc(ItemVarsIn(texts...), func(name string) bool { return !s.HasPartVar(name) })
}

// ItemVarsIn returns the names that begin with ColumnPrefix in some texts, sorted. A script may read a variable in any way, so the
// name alone counts.
func ItemVarsIn(texts ...string) []string { return NamesIn(ColumnPrefix, texts...) }

// NamesIn returns the names of variables that begin with a prefix in some texts, sorted.
func NamesIn(prefix string, texts ...string) (found []string) {
	const ofName = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
	for _, text := range texts {
		for _, rest := range strings.Split(text, prefix)[1:] {
			found = append(found, prefix+strings.TrimSuffix(rest, strings.TrimLeft(rest, ofName)))
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}
