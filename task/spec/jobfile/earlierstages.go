package jobfile

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/paste"
)

// This file words the advice for a key that names a file which is missing at submit, and which an earlier stage may make.

// stageAdvice says how to get the files of a pattern from an earlier stage. It returns "" if no stage can pass them on.
func (m *matcher) stageAdvice(s *scope, field, pattern string) string {
	maker, isKept := m.makerOf(s, pattern)
	if maker == "" {
		return ""
	}
	from := "{from: " + AsValue(maker) + "}"
	ifMade := fmt.Sprintf("if the stage %s makes it, add it to the results of %[1]s, and write ", maker)
	isOfAllStages := s.path == ""
	switch {
	case field == "shards.files" && isKept:
		return fmt.Sprintf("for a task for each result of the stage %s, use shards.from: write shards: %s", maker, from)
	case field == "shards.files":
		return ifMade + "shards: " + from
	case field != "files":
		return ""
	case isOfAllStages && isKept:
		return fmt.Sprintf("to get the results of the stage %s, remove it here, and write files: %s in each stage that reads it", maker, from)
	case isOfAllStages:
		return ""
	case isKept:
		return fmt.Sprintf("to get the results of the stage %s, write %s in its place", maker, from)
	}
	return ifMade + from + " in its place"
}

// listAdvice is stageAdvice for the file of shards.lines or shards.csv.
func (m *matcher) listAdvice(s *scope, key, file string) string {
	maker, _ := m.makerOf(s, file)
	if maker == "" {
		return ""
	}
	from := maker + ".NAME"
	if key == "shards.csv" {
		from += ", columns: [x, y]"
	}
	return fmt.Sprintf("it is read when you submit; if the stage %s makes the list, let it pass the lines to %s, and write shards: {from: %s}",
		maker, paste.Command("lanjobs task output"), from)
}

// makerOf returns the earlier stage that most likely makes the files of a pattern, or "". isKept says that it has them as results.
func (m *matcher) makerOf(s *scope, pattern string) (stage string, isKept bool) {
	earlier := slices.DeleteFunc(slices.Clone(m.stagesBefore(s)), func(st task.StageSpec) bool { return st.Workdir != "" || st.Name == "" })
	if len(earlier) == 0 {
		return "", false
	}
	pattern = path.Clean(pattern)
	overlaps := func(result string) bool {
		result = path.Clean(result)
		return glob.Match(result, pattern) || glob.Match(pattern, result) || strings.HasPrefix(pattern, result+"/") || strings.HasPrefix(result, pattern+"/")
	}
	top, _, _ := strings.Cut(pattern, "/")
	for _, st := range slices.Backward(earlier) {
		if slices.ContainsFunc(st.Results, overlaps) || st.Name == top {
			return st.Name, len(st.Results) > 0
		}
	}
	for _, st := range earlier { // the first stage that names a file writes it, and later ones read it
		if strings.Contains(st.Run+" "+strings.Join(st.Command, " "), pattern) {
			return st.Name, false
		}
	}
	return earlier[len(earlier)-1].Name, false
}

// stagesBefore returns the stages whose results a part of the job file may mean. For the top level, these are all but the last.
func (m *matcher) stagesBefore(s *scope) []task.StageSpec {
	if s.path == "" {
		return m.stages[:max(len(m.stages)-1, 0)]
	}
	if at := slices.IndexFunc(m.stages, func(st task.StageSpec) bool { return st.Name == s.name }); at >= 0 {
		return m.stages[:at]
	}
	return m.stages
}
