package typed

import (
	"cmp"
	"context"
	"path"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
)

// A line that names its machines means their files. But the record of --sync compares those of this machine, so it must not get the
// answers of other copies. This file finds out whether the machines have the same files.

// OtherCopy is a machine that has other files than this one.
type OtherCopy struct {
	Machine string
	Files   []string
}

// comparesForRecord reports whether a line with --sync has machines that may read their own files.
func comparesForRecord(req *request.Request) bool { return req.SyncsRows() && req.NamesMachines() }

// compareCopies asks the named machines for the files that a job would require of them. It returns a machine's copy if each has another one.
// If the machines agree with each other, the job need not require what they have compared: it runs as it does without --sync, and its tasks
// may write to those files. Otherwise placement.same_files keeps it on those that have this machine's files.
func (f *file) compareCopies(ctx context.Context, c *command.Call, folder string, l *list, s *surroundings) *OtherCopy {
	if len(f.Placement.SameFiles) == 0 || len(s.named(sameFolder)) > 0 {
		return nil
	}
	files, areAll := f.filesToSurvey(folder, l)
	query := &task.SurveyQuery{Files: files, Trees: task.Map(treesOf(folder, s.files), path.Dir)}
	here := listed.Survey(folder, query)
	var others []*OtherCopy
	equal := 0
	machines := s.all()
	ask(ctx, c, machines, apitype.PathBody{Path: folder, Survey: query}, func(m *machine, has apitype.PathView) {
		there := cmp.Or(has.Survey, &task.Survey{})
		names := slices.Concat(differing(here.Files, there.Files), otherScripts(here, there))
		switch {
		case has.Exists && has.Survey == nil: // it does not say
		case len(names) > 0:
			others = append(others, &OtherCopy{m.name, names})
		default:
			equal++
		}
	})
	switch {
	case len(others) > 0 && len(others) == len(machines):
		f.Placement.SameFiles = nil
		return others[0]
	case equal == len(machines):
		f.Placement.SameFiles = slices.DeleteFunc(f.Placement.SameFiles, func(name string) bool { return areAll || !usesItem(name) })
	}
	return nil
}

// otherScripts returns the scripts beside the named files that two machines have with different content. The command may import them.
func otherScripts(here, there *task.Survey) (names []string) {
	theirs := task.Lookup(there.InTrees)
	for _, file := range here.InTrees {
		fingerprint, isThere := theirs(file.Name)
		if isThere && fingerprint != file.Value && shell.LooksLikeScript(file.Name) {
			names = append(names, file.Name)
		}
	}
	return names
}

// filesToSurvey returns as many of the files of placement.same_files as one survey takes, and whether these are all.
func (f *file) filesToSurvey(folder string, l *list) (files []string, areAll bool) {
	st := f.stage(l)
	files = slices.DeleteFunc(slices.Clone(f.Placement.SameFiles), usesItem)
	ofItems := slices.DeleteFunc(slices.Clone(f.Placement.SameFiles), func(name string) bool { return !usesItem(name) })
	for _, item := range l.Items[:min(len(l.Items), maxSurveyedRows)] {
		for _, pattern := range ofItems {
			name, _ := task.ExpandVars(pattern, task.MaxFileName, task.Lookup(st.ItemVars(item, "/"))) // a longer one is no file
			if len(files) <= listed.MaxSurveyedFiles && mentions.IsRegular(listed.Path(folder, name)) && !slices.Contains(files, name) {
				files = append(files, name)
			}
		}
	}
	areAll = len(files) <= listed.MaxSurveyedFiles && len(l.Items) <= maxSurveyedRows
	return files[:min(len(files), listed.MaxSurveyedFiles)], areAll
}

const maxSurveyedRows = 1000
