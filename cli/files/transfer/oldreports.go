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

// oldReports returns the files in the folder that have the name of a report which a task has not written. list has the files of the job.
func (r *Results) oldReports(j *apitype.JobView, list []apitype.ResultView) []string {
	search := &oldSearch{dir: os.DirFS(r.Into), made: map[string]bool{}}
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
			search.inStage(st, pattern, j.Stages[i].Shards.Total, written[st.Name])
			if r.Gate == nil { // with --sync, the job lacks the items that are up to date
				search.ofOtherItems(st, pattern, nil)
			}
		}
	}
	old := slices.Compact(slices.Sorted(slices.Values(search.old)))
	return slices.DeleteFunc(old, func(name string) bool { return r.Sources.isNamed(filepath.Join(r.Into, name)) })
}

// ReportsOfOtherItems returns the files in a folder that look like the reports of items which the whole list of a job no longer has.
func ReportsOfOtherItems(spec *task.Spec, into string, allItems []string) []string {
	search := &oldSearch{dir: os.DirFS(into)}
	st := &spec.Stages[len(spec.Stages)-1]
	for _, pattern := range st.Reports {
		search.ofOtherItems(st, pattern, allItems)
	}
	if len(search.old) == 0 {
		return nil
	}
	isInput := map[string]bool{}
	for _, name := range slices.Concat(allItems, st.NamedFiles) {
		isInput[name] = true
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(search.old))), func(name string) bool { return isInput[name] })
}

// oldSearch looks for old reports in a folder.
type oldSearch struct {
	dir     fs.FS
	made    map[string]bool // the names of the job's files, folded
	visited int
	gaveUp  bool
	old     []string
}

// inStage searches with one pattern of a stage that has so many shards.
func (s *oldSearch) inStage(st *task.StageSpec, pattern string, shards int, written map[int][]string) {
	vars := task.VarsIn(pattern)
	namesItem := len(st.Items) > 0 && slices.ContainsFunc(vars, task.IsItemVar)
	namesShard := st.Size == 0 && slices.Contains(vars, shardVar)
	switch {
	case namesItem && st.Size > 0:
		for _, item := range st.Items {
			s.ofOneTask(fillPattern(pattern, st.ItemVars(item, "/")), nil)
		}
	case namesItem, namesShard:
		for shard := range shards {
			values := []task.KV{{Name: shardVar, Value: strconv.Itoa(shard)}}
			if shard < len(st.Items) {
				values = append(values, st.ItemVars(st.Items[shard], "/")...)
			}
			s.ofOneTask(fillPattern(pattern, values), written[shard])
		}
	default:
		s.ofAllTasks(fillPattern(pattern, nil), shards, written)
	}
}

// ofOtherItems searches for the reports of items that the list no longer has, such as a deleted test file. It needs a pattern with a folder
// of its own: any other would match files that are no reports.
// allItems has those that the job may lack because they are up to date.
func (s *oldSearch) ofOtherItems(st *task.StageSpec, pattern string, allItems []string) {
	top, _, hasFolder := strings.Cut(path.Clean(pattern), "/")
	hasOwnFolder := hasFolder && len(task.VarsIn(top)) == 0 && !glob.HasWildcard(top)
	if !hasOwnFolder || !slices.ContainsFunc(task.VarsIn(pattern), task.IsItemVar) {
		return
	}
	others := slices.DeleteFunc(s.find(fillPattern(pattern, nil)), s.isMade)
	if len(others) == 0 {
		return
	}
	isOfItem, index := map[string]bool{}, &glob.Index{}
	for _, item := range allItems {
		found, _ := index.Find(s.dir, fillPattern(pattern, st.ItemVars(item, "/")), new(int)) // a file that cannot be seen misleads nobody
		for _, name := range found.Files {
			isOfItem[name] = true
		}
	}
	s.old = append(s.old, slices.DeleteFunc(others, func(name string) bool { return isOfItem[name] })...)
}

// ofOneTask searches with a pattern for the reports of a single task or item, unless that has written one.
func (s *oldSearch) ofOneTask(pattern string, written []string) {
	if matchesAny(pattern, written) {
		return
	}
	if found := s.find(pattern); !slices.ContainsFunc(found, s.isMade) {
		s.old = append(s.old, found...)
	}
}

// ofAllTasks searches with a pattern that the shards share, unless each of them has written a file for it.
func (s *oldSearch) ofAllTasks(pattern string, shards int, written map[int][]string) {
	writers := 0
	for _, names := range written {
		if matchesAny(pattern, names) {
			writers++
		}
	}
	if writers < max(shards, 1) {
		s.old = append(s.old, slices.DeleteFunc(s.find(pattern), s.isMade)...)
	}
}

func (s *oldSearch) isMade(name string) bool { return s.made[syncer.Fold(name)] }

// find returns the matches of a pattern. After an error, such as too many searched files, it tries only patterns without wildcards.
func (s *oldSearch) find(pattern string) []string {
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

// fillPattern returns a pattern with the values of its variables, and * for those that only a machine knows.
func fillPattern(pattern string, values []task.KV) string {
	known := task.Lookup(values)
	pattern, _ = task.ExpandVars(pattern, 4*task.MaxFileName, func(name string) (string, bool) {
		if value, found := known(name); found {
			return glob.Escape(value), true
		}
		return "*", true
	})
	return path.Clean(pattern)
}
