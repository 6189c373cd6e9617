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

// A command that selects its machines uses their files. But --sync detects changes in this machine's files, so it must not cache output
// that came from different copies. This file checks whether the machines have the same files.

// OtherCopy names a machine, and its files that differ from this machine's.
type OtherCopy struct {
	Machine string
	Files   []string
}

// syncsOnNamedMachines reports whether a --sync request with rows selects its machines, which may then read their own copies of the files.
func syncsOnNamedMachines(req *request.Request) bool { return req.SyncsRows() && req.NamesMachines() }

// compareCopies compares the files in placement.same_files with the selected machines' copies. If every machine differs, it drops that
// requirement and returns the first difference. If every machine matches, it drops the files that it has compared, so that tasks may
// modify them. Otherwise the requirement stays, and keeps the job on the matching machines.
func (f *jobFile) compareCopies(ctx context.Context, c *command.Call, folder string, l *list, env *environment) *OtherCopy {
	if len(f.Placement.SameFiles) == 0 || len(env.machinesWith(sharedFolder)) > 0 {
		return nil
	}
	files, areAll := f.filesToSurvey(folder, l)
	query := &task.SurveyQuery{Files: files, Trees: task.Map(treesToCompare(folder, env.files), path.Dir)}
	here := listed.Survey(folder, query)
	var others []*OtherCopy
	equal := 0
	machines := env.allMachines()
	probe(ctx, c, machines, apitype.PathBody{Path: folder, Survey: query}, func(m *machine, has apitype.PathView) {
		there := cmp.Or(has.Survey, &task.Survey{})
		names := slices.Concat(differing(here.Files, there.Files), differingScripts(here, there))
		switch {
		case has.Exists && has.Survey == nil: // the machine sent no survey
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

// differingScripts returns the scripts in the surveyed trees that both machines have, with different contents. The command may import
// them.
func differingScripts(here, there *task.Survey) (names []string) {
	theirs := task.Lookup(there.InTrees)
	for _, file := range here.InTrees {
		fingerprint, isThere := theirs(file.Name)
		if isThere && fingerprint != file.Value && shell.LooksLikeScript(file.Name) {
			names = append(names, file.Name)
		}
	}
	return names
}

// filesToSurvey expands placement.same_files to as many local files as fit in one survey, and reports whether all did fit.
func (f *jobFile) filesToSurvey(folder string, l *list) (files []string, areAll bool) {
	st := f.partialStage(l)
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
