package transfer

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/glob"
)

const shardVar = "LANJOBS_SHARD"

// staleReports returns the files in r.Into that match a report pattern, but that no task of this job has written, so that the user can be
// warned. It skips sources, and a pattern for which each of its tasks has written a match. list has the job's files.
func (r *Results) staleReports(j *apitype.JobView, list []apitype.ResultView) []string {
	search := &staleReportSearch{dir: os.DirFS(r.Into), made: map[string]bool{}}
	written := map[string]map[int][]string{} // the names of the reports, by stage and shard
	for _, v := range list {
		search.made[syncer.Fold(v.Name)] = true
		if written[v.Stage] == nil {
			written[v.Stage] = map[int][]string{}
		}
		written[v.Stage][v.Shard] = append(written[v.Stage][v.Shard], v.Name)
	}
	spec := r.Sources.spec
	for i := range min(len(spec.Stages), len(j.Stages)) {
		st := &spec.Stages[i]
		for _, pattern := range st.Reports {
			search.searchStage(st, pattern, j.Stages[i].Shards.Total, written[st.Name])
			if r.Gate == nil { // with --sync, the job lacks the items that are up to date
				search.searchRemovedItems(st, pattern, nil)
			}
		}
	}
	old := sortedSet(search.stale)
	return slices.DeleteFunc(old, func(name string) bool { return r.Sources.isNamed(filepath.Join(r.Into, name)) })
}

// ReportsOfOtherItems returns the files in the folder into that look like reports of items which are no longer in allItems.
func ReportsOfOtherItems(spec *task.Spec, into string, allItems []string) []string {
	search := &staleReportSearch{dir: os.DirFS(into)}
	st := &spec.Stages[len(spec.Stages)-1]
	for _, pattern := range st.Reports {
		search.searchRemovedItems(st, pattern, allItems)
	}
	if len(search.stale) == 0 {
		return nil
	}
	isInput := map[string]bool{}
	for _, name := range slices.Concat(allItems, st.NamedFiles) {
		isInput[name] = true
	}
	return slices.DeleteFunc(sortedSet(search.stale), func(name string) bool { return isInput[name] })
}

// staleReportSearch collects the reports of earlier runs in a folder.
type staleReportSearch struct {
	dir     fs.FS
	made    map[string]bool // the names of the job's files, folded
	visited int
	gaveUp  bool
	stale   []string
}

// searchStage collects the stale files for one report pattern of a stage. shards is the stage's number of shards, and written has the names
// of the files that each shard has returned.
func (s *staleReportSearch) searchStage(st *task.StageSpec, pattern string, shards int, written map[int][]string) {
	vars := task.VarsIn(pattern)
	namesItem := len(st.Items) > 0 && slices.ContainsFunc(vars, task.IsItemVar)
	namesShard := st.Size == 0 && slices.Contains(vars, shardVar)
	switch {
	case namesItem && st.Size > 0:
		for _, item := range st.Items {
			s.searchTask(expandPattern(pattern, st.ItemVars(item, "/")), nil)
		}
	case namesItem, namesShard:
		for shard := range shards {
			values := []task.KV{{Name: shardVar, Value: strconv.Itoa(shard)}}
			if shard < len(st.Items) {
				values = append(values, st.ItemVars(st.Items[shard], "/")...)
			}
			s.searchTask(expandPattern(pattern, values), written[shard])
		}
	default:
		s.searchSharedPattern(expandPattern(pattern, nil), shards, written)
	}
}

// searchRemovedItems collects the reports of items that are no longer in the list, such as a deleted test file. It skips a pattern that
// does not start with a fixed folder, because that would match unrelated files. The reports of allItems, which may be up to date, are not
// stale.
func (s *staleReportSearch) searchRemovedItems(st *task.StageSpec, pattern string, allItems []string) {
	top, _, hasFolder := strings.Cut(path.Clean(pattern), "/")
	hasOwnFolder := hasFolder && len(task.VarsIn(top)) == 0 && !glob.HasWildcard(top)
	if !hasOwnFolder || !slices.ContainsFunc(task.VarsIn(pattern), task.IsItemVar) {
		return
	}
	others := slices.DeleteFunc(s.find(expandPattern(pattern, nil)), s.isFromThisJob)
	if len(others) == 0 {
		return
	}
	isOfItem, index := map[string]bool{}, &glob.Index{}
	for _, item := range allItems {
		found, _ := index.Find(s.dir, expandPattern(pattern, st.ItemVars(item, "/")), new(int)) // a file that cannot be seen misleads nobody
		for _, name := range found.Files {
			isOfItem[name] = true
		}
	}
	s.stale = append(s.stale, slices.DeleteFunc(others, func(name string) bool { return isOfItem[name] })...)
}

// searchTask collects the matches of a pattern that belongs to a single task or item, unless the job has written one of them.
func (s *staleReportSearch) searchTask(pattern string, written []string) {
	if matchesAny(pattern, written) {
		return
	}
	if found := s.find(pattern); !slices.ContainsFunc(found, s.isFromThisJob) {
		s.stale = append(s.stale, found...)
	}
}

// searchSharedPattern collects the matches of a pattern that all shards share, except the files that the job has written. It collects
// nothing if every shard has written a match.
func (s *staleReportSearch) searchSharedPattern(pattern string, shards int, written map[int][]string) {
	writers := 0
	for _, names := range written {
		if matchesAny(pattern, names) {
			writers++
		}
	}
	if writers < max(shards, 1) {
		s.stale = append(s.stale, slices.DeleteFunc(s.find(pattern), s.isFromThisJob)...)
	}
}

func (s *staleReportSearch) isFromThisJob(name string) bool { return s.made[syncer.Fold(name)] }

// find returns the matches of a pattern. After an error, such as too many searched files, it tries only patterns without wildcards.
func (s *staleReportSearch) find(pattern string) []string {
	if !glob.HasWildcard(pattern) {
		found, _ := glob.Files(s.dir, pattern, new(int)) // a file that cannot be seen misleads nobody
		return found
	}
	if s.gaveUp {
		return nil
	}
	found, err := glob.Search{}.Find(s.dir, pattern, &s.visited)
	s.gaveUp = err != nil
	return found.Files
}

func matchesAny(pattern string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return glob.Match(pattern, name) })
}

// expandPattern substitutes values for the variables of a pattern, and * for each variable without a value.
func expandPattern(pattern string, values []task.KV) string {
	known := task.Lookup(values)
	pattern, _ = task.ExpandVars(pattern, 4*task.MaxFileName, func(name string) (string, bool) {
		if value, found := known(name); found {
			return glob.Escape(value), true
		}
		return "*", true
	})
	return path.Clean(pattern)
}
