package series

import (
	"path"
	"slices"

	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/glob"
)

// isExpectedReport reports whether name is exactly what a report pattern expands to for some item. Wildcards are not matched.
func (s *Series) isExpectedReport(name string) bool {
	st := s.Stage()
	if s.reports == nil && len(st.Reports) > 0 {
		s.reports = map[string]bool{}
		for _, item := range s.Files {
			vars := task.Lookup(st.ItemVars(item, "/"))
			for _, pattern := range st.Reports {
				for _, one := range glob.Alternatives(pattern) {
					filled, _ := task.ExpandVars(one, task.MaxFileName, vars) // no file has a longer name
					s.reports[path.Clean(filled)] = true
				}
			}
		}
	}
	return s.reports[name]
}

// mayBeReport reports whether a sent file's name matches a report pattern, unless --files names the file literally. Only the name can tell, because a
// manifest of files does not list delivered reports.
func (s *Series) mayBeReport(name string) bool {
	st := s.Stage()
	matches := func(pattern string) bool {
		return transfer.HasOwnWildcard(pattern) && transfer.MatchesForAnyItem(pattern, name)
	}
	return !slices.Contains(st.NamedFiles, name) && (s.isExpectedReport(name) || slices.ContainsFunc(st.Reports, matches))
}

// NoteReports records the reports among the downloaded files of rows in the manifest, so that later runs do not take them for inputs.
func (g *Gate) NoteReports(fetched []apitype.ResultView) {
	if g.series.Rows == nil || len(g.series.Rows.Patterns) == 0 {
		return
	}
	for _, v := range fetched {
		sent, isSent := g.sent[g.series.PathOf(v.Name)]
		isAsSent := isSent && transfer.SumInSpec(sent) == v.Sum
		if !v.IsResult() && !isAsSent {
			g.delivery.NoteReport(v.Name, v.Sum)
		}
	}
}
