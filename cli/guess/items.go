package guess

import (
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
)

// This file is for the files that each task needs for its own item.

// placeholder stands for the item, a cell or a part of one in a pattern of files.
type placeholder struct{ text, variable string }

// placeholders returns those of the stage, the longer parts of a path first.
func (s *stage) placeholders() (all []placeholder) {
	parts := []task.Part{task.PartRoot, task.PartName, task.PartStem}
	suffixOf := map[task.Part]string{task.PartRoot: ".", task.PartName: "/", task.PartStem: "/."}
	for i, column := range s.Columns {
		heading := itemlist.Of(s.StageSpec).NameOf(i)
		all = append(all, placeholder{"{" + heading + "}", task.ColumnVar(column)})
		for _, part := range parts {
			all = append(all, placeholder{"{" + heading + suffixOf[part] + "}", task.PartVar(column, part)})
		}
	}
	if len(s.Columns) > 0 {
		return all
	}
	all = append(all, placeholder{"{}", "LANJOBS_ITEM"})
	for _, part := range parts {
		all = append(all, placeholder{"{" + suffixOf[part] + "}", task.ColumnPrefix + string(part)})
	}
	return all
}

// valueOf returns what a placeholder means for an item.
func (s *stage) valueOf(p placeholder, item string) string {
	value, _ := task.Lookup(s.ItemVars(item, "/"))(p.variable)
	return path.Clean(value)
}

// patternForEachItem returns a pattern such as {.}.srt for a file that is named after the task's item. It returns "" unless each item of
// the sample has such a file here, because a pattern with a placeholder must match for all.
func (f *privateFolder) patternForEachItem(name string) string {
	if f.item == "" || len(f.sample()) == 0 || f.isSpelledOut(name) {
		return ""
	}
	for _, p := range f.placeholders() {
		value := f.valueOf(p, f.item)
		before, after, found := strings.Cut(name, value)
		if !found || value == "." {
			continue
		}
		isWithout := func(item string) bool { return len(f.job.filesHere(before+f.valueOf(p, item)+after)) == 0 }
		if !slices.ContainsFunc(f.sample(), isWithout) {
			return f.escaped(before, name) + p.text + f.escaped(after, name)
		}
	}
	return ""
}

// isSpelledOut reports whether the script has a name without a variable of the item, so that all tasks need that file.
func (f *privateFolder) isSpelledOut(name string) bool {
	withoutItem := *f
	withoutItem.vars = f.variablesOf("")
	return slices.Contains(withoutItem.named(), name)
}
