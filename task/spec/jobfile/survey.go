package jobfile

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// Survey receives what shards.files matches, which may be no file, or more than a job can have. The job then has the single item StandIn,
// and cannot be submitted. Load it again with some of the files as Options.List.
type Survey struct {
	Patterns []string // without a final slash
	Files    []string // sorted; their names are not checked
	Folders  []string // those of Files that are folders, in any order
	Closed   []string // the folders that may have further files, but cannot be read
	// Again, if set, searches the folders once more, and returns what it finds now.
	Again func() Survey
	// OwnFiles is set if a pattern of files has a placeholder. For each such pattern, it returns the sorted names of the files that it sends for
	// an item, or a row as from task.JoinRow. It fails if one is missing. The job with the stand-in has none of them. Items with the same long
	// list share it, so the caller must not change it. It is not safe for concurrent use.
	OwnFiles func(item string) ([][]string, error)
}

// StandIn is the item of a job that is loaded for a Survey.
const StandIn = "FILE"

// survey fills in v, and returns the items of the job.
func (m *matcher) survey(v *Survey, s *scope, patterns []string) []string {
	earlier := v.Again // a long list of patterns comes in several calls
	v.Again = func() (now Survey) {
		if earlier != nil {
			now = earlier()
		}
		m.folder.disk.visited = 0 // the limit is for each search
		m.survey(&now, s, patterns)
		return now
	}
	var omitted []task.Omission
	for _, p := range patterns {
		found, err := findAny(p, func(one string) (glob.Matches, error) {
			return m.folder.disk.findItems(glob.Search{}.Find, m.folder.dir, one)
		})
		if err != nil || len(found.Files) == 0 && !strings.ContainsAny(p, "*?[{") {
			return m.expand(s, "shards.files", m.folder.dir, patterns) // it explains the error
		}
		v.Patterns = append(v.Patterns, withoutFinalSlash(p))
		if glob.TakesFolders(p) {
			v.Folders = append(v.Folders, found.Files...)
		}
		v.Files = append(v.Files, found.Files...)
		omitted = append(omitted, found.LeftOut...)
	}
	slices.Sort(v.Files)
	v.Files = slices.Compact(v.Files)
	closed, omitted := task.CutClosed(omitted)
	v.Closed = append(v.Closed, closed...)
	slices.Sort(v.Closed)
	v.Closed = slices.Compact(v.Closed)
	m.remarks.addOmissions(omitted, v.Files)
	return []string{StandIn}
}
