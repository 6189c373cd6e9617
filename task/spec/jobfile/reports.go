package jobfile

import (
	"path"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// addNamedFiles records, for each stage with reports, the sent files that the job file names without a wildcard.
func addNamedFiles(spec *task.Spec, f *file) {
	if !spec.HasReports() {
		return
	}
	named := literalNames(f)
	for _, p := range spec.Params {
		named[p.Value] = named[p.Value] || p.Type == task.ParamFile
	}
	var sent []string
	for _, file := range spec.AllFiles() {
		if named[file.Name] {
			sent = append(sent, file.Name)
		}
	}
	slices.Sort(sent)
	sent = slices.Compact(sent)
	for i := range spec.Stages {
		if st := &spec.Stages[i]; len(st.Reports) > 0 {
			st.NamedFiles = sent
		}
	}
}

// literalNames returns the names that the keys files and setup_files have without a wildcard, anywhere in a job file.
func literalNames(f *file) map[string]bool {
	named := map[string]bool{}
	for _, s := range append([]*scope{f.top}, f.stages...) {
		for _, key := range []string{"files", "setup_files"} {
			patterns, _ := s.values[key].([]string)
			for _, written := range patterns {
				named[path.Clean(written)] = true // a file may have brackets in its name
				for _, pattern := range glob.Alternatives(written) {
					if !glob.HasWildcard(pattern) {
						named[path.Clean(unescapePattern(pattern))] = true
					}
				}
			}
		}
	}
	return named
}

// MatchesReports reports whether a pattern of a stage's reports matches a name, if each variable is replaced by *.
func MatchesReports(st *task.StageSpec, name string) bool {
	return slices.ContainsFunc(st.Reports, func(pattern string) bool {
		pattern, _ = task.ExpandVars(pattern, MaxPath, func(string) (string, bool) { return "*", true })
		return glob.Match(path.Clean(pattern), name)
	})
}
