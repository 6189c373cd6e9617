package jobfile

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
)

// matcher turns the patterns of a key into file names, and explains each pattern that fails or leaves files out.
type matcher struct {
	diags    *diagnostics
	places   keyPlaces
	remarks  *remarks
	folder   *jobFolder
	repeated bool             // Options.Repeated
	stages   []task.StageSpec // those that are built so far
}

// expand returns the files that match patterns, sorted and without duplicates. They are absolute if the pattern is.
func (m *matcher) expand(s *scope, field, base string, patterns []string) []string {
	pathOf := func(i int) string { return m.places.owner(s, fmt.Sprintf("%s[%d]", field, i)) }
	say := func(i int, what, suggestion string) {
		m.diags.refuseFile(pathOf(i), field, patterns[i], what, suggestion)
	}
	var out []string
	var unmatched []int
	omitted, size := make([][]task.Omission, len(patterns)), 0
	for i, p := range patterns {
		hasPlaceholder := field == "files" && slices.Contains(s.ownPatterns, i)
		if hasPlaceholder || m.diags.blamedExactly(pathOf(i)) {
			continue
		}
		found, err := findAny(p, func(one string) (glob.Matches, error) { return m.folder.find(base, one, field != "shards.files") })
		omitted[i] = found.LeftOut
		switch {
		case field == "shards.files" && len(found.Files) == 0 && !m.repeated && m.matchesFolders(base, p):
			say(i, fmt.Sprintf("matches no file, only folders. For a task for each folder, write %s. For a task for each of their files, write %s",
				names.Quote(p+"/"), names.Quote(p+"/**")), "")
		case err != nil:
			say(i, reason(err), m.folder.disk.hintFor(p, err))
		case len(found.Files) == 0:
			unmatched = append(unmatched, i)
		}
		for _, name := range found.Files {
			size += len(name)
			if names.Unfit(name) != "" {
				say(i, "matches a file whose name is not UTF-8: "+names.Quote(name), "rename it")
				break
			}
			if size > task.MaxListBytes {
				say(i, "matches too many files", fmt.Sprintf("a job can have at most %d MiB of file names", task.MaxListBytes>>20))
				break
			}
			out = append(out, name)
		}
	}
	slices.Sort(out)
	for _, i := range unmatched {
		switch {
		case field == "shards.files" && m.repeated && m.folder.mayMatchLater(base, patterns[i]):
			if len(out) == 0 {
				m.diags.refuseEmpty(pathOf(i))
			}
		case !isOtherSpelling(omitted[i], out):
			advice := whereLooked(base, patterns[i])
			if ofStage := m.stageAdvice(s, field, patterns[i]); ofStage != "" {
				advice += "; " + ofStage
			}
			what := "matches no file"
			if field == "shards.files" && glob.TakesFolders(patterns[i]) {
				what = "matches no folder"
			}
			say(i, what+andLeftOut(task.StillOmitted(omitted[i], out)), advice)
		}
	}
	m.remarks.addOmissions(slices.Concat(omitted...), out)
	return slices.Compact(out)
}

// matchesFolders reports whether a pattern would match with a final slash.
func (m *matcher) matchesFolders(base, pattern string) bool {
	found, _ := findAny(pattern+"/", func(one string) (glob.Matches, error) { return m.folder.find(base, one, false) }) // a bad pattern matches nothing
	return len(found.Files) > 0
}

// whereLooked returns the advice for a pattern without a match.
func whereLooked(base, pattern string) string {
	switch {
	case names.IsAbsolute(pattern):
		return "looked in " + strings.ReplaceAll(pattern[:strings.IndexAny(pattern, `/\`)+1], `\`, "/")
	case strings.Contains(pattern, `\`):
		return "write / between directories, on Windows too"
	case names.IsAbsolute(base): // otherwise it is a description, such as "the posted files"
		return "looked in " + task.ShowFile(base)
	}
	return "looked in " + base
}

// andLeftOut returns the end of the error for a pattern that matches no file.
func andLeftOut(omitted []task.Omission) string {
	if len(omitted) == 0 {
		return ""
	}
	return ", and leaves out " + strings.Join(task.ShowOmissions(task.StillOmitted(omitted, nil)), " and ")
}
