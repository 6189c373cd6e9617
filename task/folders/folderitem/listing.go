package folderitem

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
	"lanjobs/task/text/wording"
)

// Listing is what the patterns of a stage's items match, on the machine that gets the results.
type Listing struct {
	Items    []string
	IsFolder func(item string) bool
	Dir      string // where the relative names of items start
	Into     string // where the names of results start
}

// WithoutResults returns the items without each folder that is, holds or lies in a result of another item. A pattern such as */ matches those
// from the second run on, and each run would then add a copy. A folder that holds both that item and its result stays. note names the
// others, and is "" if there are none.
func (l Listing) WithoutResults(st task.StageSpec) (items []string, note string) {
	if st.Workdir != "" {
		return l.Items, ""
	}
	st.NewVars = st.PartVarsIn(st.Texts()...)
	holdsResult, isResult := map[string]bool{}, map[string]bool{}
	for _, item := range l.Items {
		source := pathIn(l.Dir, item)
		for _, pattern := range patternsOf(&st, item) {
			top := pathIn(l.Into, glob.Dir(pattern+"/"))
			isWhole := !glob.HasWildcard(strings.TrimSuffix(pattern, "/**"))
			if isWhole && !names.IsWithin(source, top) {
				isResult[top] = true
			}
			for dir := top; dir != path.Dir(dir) && !names.IsWithin(source, dir); dir = path.Dir(dir) {
				holdsResult[dir] = true
			}
		}
	}
	var leftOut []string
	items = slices.DeleteFunc(slices.Clone(l.Items), func(item string) bool {
		source := pathIn(l.Dir, item)
		isLeftOut := (holdsResult[source] || liesIn(source, isResult)) && l.IsFolder(item)
		if isLeftOut {
			leftOut = append(leftOut, task.ShowFile(item))
		}
		return isLeftOut
	})
	if len(leftOut) == 0 {
		return items, ""
	}
	return items, "left out: " + wording.FirstFew(leftOut, 5, ", ") + " (a folder with the results of other items is no item)"
}

// pathIn resolves a name against dir, and returns a clean path with slashes.
func pathIn(dir, name string) string {
	if filepath.IsAbs(name) {
		dir = ""
	}
	return filepath.ToSlash(filepath.Join(dir, name))
}

// liesIn reports whether a path is one of folders, or lies below one.
func liesIn(name string, folders map[string]bool) bool {
	for !folders[name] && name != path.Dir(name) {
		name = path.Dir(name)
	}
	return folders[name]
}
