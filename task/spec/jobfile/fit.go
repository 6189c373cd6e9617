package jobfile

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// The hidden folders of node_modules are sent although nobody has named them, so they must never be the reason why a job is refused.

// fitPackages leaves out such folders until the job is within its limits. Call it before files are embedded.
func (a *attacher) fitPackages(spec *task.Spec) {
	packages := a.folder.packages
	var omitted []task.Omission
	for _, name := range packages.byDispensability() {
		packages.addLinks(spec)
		if isWithinLimits(spec) {
			break
		}
		removeFiles(spec, func(file string) bool {
			dir := glob.HiddenInPackages(file)
			isLeftOut := packages.incidental[file] && path.Base(dir) == name
			if isLeftOut {
				omitted = append(omitted, task.Omission{Name: dir, Why: task.OmitTooLarge})
			}
			return isLeftOut
		})
	}
	a.remarks.addOmissions(omitted, nil)
}

// needOf ranks the hidden folders that differ from the usual one: .pnpm has the packages themselves.
var needOf = map[string]int{".cache": -1, ".pnpm": 1, ".bin": 2}

// byDispensability returns the last parts of the hidden folders, in the order in which they are left out: by needOf, and then the largest first.
func (p *packageFiles) byDispensability() []string {
	counts := map[string]int{}
	for file, isIncidental := range p.incidental {
		if isIncidental {
			counts[path.Base(glob.HiddenInPackages(file))]++
		}
	}
	return slices.SortedFunc(maps.Keys(counts), func(x, y string) int {
		return cmp.Or(cmp.Compare(needOf[x], needOf[y]), cmp.Compare(counts[y], counts[x]), cmp.Compare(x, y))
	})
}

// isWithinLimits reports whether a job can have its files, once they are embedded or have their checksums.
func isWithinLimits(spec *task.Spec) bool {
	if task.Exceeds(spec.AllFiles(), task.MaxFiles) {
		return false
	}
	const sumBytes = len(`,"sha256":""`) + 64
	common := slices.Clone(spec.Files)
	for _, st := range spec.Stages {
		if st.Workdir != "" && task.TotalSize(spec.Files)+task.TotalSize(st.Files) > task.MaxFilesBytes {
			return false
		}
		common = append(common, st.Files...)
	}
	stored := slices.DeleteFunc(common, func(f task.File) bool { return f.Size == 0 || f.Sum != "" })
	text, _ := json.Marshal(spec.WithoutItems()) // package validate reports a spec that cannot be encoded
	return len(text)+len(stored)*sumBytes <= task.MaxSpecBytes
}

// removeFiles takes some files out of all lists of a job, except those of its items.
func removeFiles(spec *task.Spec, isRemoved func(name string) bool) {
	isRemovedFile := func(f task.File) bool { return isRemoved(f.Name) }
	spec.Files = slices.DeleteFunc(spec.Files, isRemovedFile)
	for i := range spec.Stages {
		st := &spec.Stages[i]
		st.Files = slices.DeleteFunc(st.Files, isRemovedFile)
		st.SetupFiles = slices.DeleteFunc(st.SetupFiles, isRemoved)
		st.OwnFiles = st.OwnFiles.Without(isRemovedFile)
	}
}
