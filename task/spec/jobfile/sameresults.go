package jobfile

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

// Clash is a result that two items would both make. The cluster would refuse the second one, but only after its work.
type Clash struct {
	First, Second string // the items
	Name          string // the result
	Fix           string // a pattern that gives each item its own result
}

// FindClash returns the first result of a pattern that two items of a stage would make, or nil. The cluster accepts equal results, so items count as
// one if they differ in nothing that the stage uses, or are copies of one file in dir, which may be nil. A pattern with a wildcard has no clash
// that is known beforehand.
func FindClash(dir fs.FS, st *task.StageSpec, pattern string) *Clash {
	return findClash(dir, st, pattern, st.Texts())
}

// findClash is FindClash for a stage with these texts.
func findClash(dir fs.FS, st *task.StageSpec, pattern string, texts []string) *Clash {
	vars := task.VarsIn(pattern)
	differsByShard := func(name string) bool { return !task.IsItemVar(name) && name != "LANJOBS_JOB_ID" }
	if !slices.ContainsFunc(vars, task.IsItemVar) || slices.ContainsFunc(vars, differsByShard) || strings.ContainsAny(pattern, `*?[\`) {
		return nil
	}
	used := task.ItemVarsIn(texts...)
	if len(st.ItemFiles) > 0 || st.Size > 0 || slices.ContainsFunc(texts, wholeItem().MatchString) {
		used = append(used, "LANJOBS_ITEM")
	}
	c := clashOf(dir, st, pattern, used)
	if c == nil {
		return nil
	}
	ext := path.Ext(pattern[strings.LastIndexByte(pattern, '}')+1:])
	c.Fix = strings.TrimSuffix(pattern, ext) + "-${LANJOBS_SHARD}" + ext
	for _, longer := range []*strings.Replacer{
		strings.NewReplacer("_STEM}", "_ROOT}", "${LANJOBS_ITEM_NAME}", "${LANJOBS_ITEM}", "__NAME}", "}"),
		strings.NewReplacer("__STEM}", "}", "__ROOT}", "}", "_STEM}", "}", "_ROOT}", "}"),
	} {
		other, wider := longer.Replace(pattern), *st
		wider.NewVars = st.PartVarsIn(append(slices.Clone(used), other)...)
		if name, _ := resultOf(&wider, other, c.Second); task.BadFileName(name) == "" && !hasVars(name) && clashOf(dir, &wider, other, used) == nil {
			c.Fix = other
			break
		}
	}
	return c
}

var wholeItem = lazy.Regexp(`LANJOBS_ITEM\b`)

// clashOf returns two items that have the same result, but differ in one of the variables in used.
func clashOf(dir fs.FS, st *task.StageSpec, pattern string, used []string) *Clash {
	madeBy := make(map[string]string, len(st.Items))
	for _, item := range st.Items {
		name, own := resultOf(st, pattern, item)
		first, taken := madeBy[name]
		if !taken {
			madeBy[name] = item
			continue
		}
		_, theirs := resultOf(st, pattern, first)
		differs := func(variable string) bool {
			a, _ := own(variable)
			b, _ := theirs(variable)
			return path.Clean(a) != path.Clean(b) && !areCopies(dir, path.Clean(a), path.Clean(b))
		}
		if slices.ContainsFunc(used, differs) {
			return &Clash{First: first, Second: item, Name: name}
		}
	}
	return nil
}

// areCopies reports whether two files have the same content, and are not empty.
func areCopies(dir fs.FS, a, b string) bool {
	if dir == nil {
		return false
	}
	first, errA := fs.Stat(dir, a)
	second, errB := fs.Stat(dir, b)
	if errA != nil || errB != nil || first.Size() != second.Size() || first.Size() == 0 {
		return false
	}
	sum := sumOf(dir, a)
	return sum != "" && sum == sumOf(dir, b)
}

// sumOf returns the SHA-256 of a regular file, or "" if it cannot be read.
func sumOf(dir fs.FS, name string) string {
	f, err := openRegular(dir, name)
	if err != nil {
		return ""
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return ""
	}
	return string(sum.Sum(nil))
}

// resultOf returns the name that a pattern has for an item, and the variables of that item.
func resultOf(st *task.StageSpec, pattern, item string) (string, func(string) (string, bool)) {
	vars := task.Lookup(st.ItemVars(item, "/"))
	name, _ := task.ExpandVars(pattern, 2*task.MaxArgument, vars)
	return path.Clean(name), vars
}

// refuseClashes records an error for each required result that two items would make. The spec must be valid.
func (c checker) refuseClashes(spec *task.Spec, f *file) {
	var dir fs.FS
	if c.folder.readable() {
		dir = c.folder.files()
	}
	for i, s := range f.stages {
		st := &spec.Stages[i]
		for n, pattern := range st.RequiredResults() {
			if clash := findClash(dir, st, pattern, TextsOf(spec, st)); clash != nil && !slices.Contains(st.OptionalResults, pattern) {
				c.diags.refuse(join(s.path, fmt.Sprintf("results[%d]", n)),
					fmt.Sprintf("results: the items %s and %s would both make %s", names.Quote(clash.First), names.Quote(clash.Second), names.Quote(clash.Name)),
					"write "+clash.Fix+", here and where the task makes the file")
			}
		}
	}
}
