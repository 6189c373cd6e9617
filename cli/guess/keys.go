package guess

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/paste"
)

// This file words the fix of each finding for a job file. A key with its value follows two spaces.

// Notes returns findings of the job, each with the keys that fix it.
func (j *Job) Notes(findings []Finding) (notes []string) {
	for _, f := range findings {
		note := strings.TrimSpace(f.What + " " + j.fix(f))
		isOfWholeJob := f.Kind == ShellVariables || f.Kind == ActivePython
		if len(j.Spec.Stages) > 1 && !isOfWholeJob {
			note = aboutStage(f.Stage, note)
		}
		notes = appendNew(notes, note)
	}
	return notes
}

func aboutStage(name, note string) string { return "stage " + name + ": " + note }

func (j *Job) fix(f Finding) string {
	st := &j.Spec.Stages[j.Spec.Stage(f.Stage)]
	switch f.Kind {
	case UnsentFiles, UnsentForItems:
		if f.IsData && j.Spec.Schedule != nil { // each run would get the data of today
			return j.readingInPlace(st)
		}
		return "To send what is missing, add to  files: " + jobfile.AsList(f.Names)
	case UnsentForSetup:
		return "To send what is missing, add to  setup_files: " + jobfile.AsList(f.Names)
	case UnreceivedFile:
		return "To receive them, add to  " + filesFrom(f.Names...) + j.fetchByName(f.Names)
	case UnkeptFile:
		return fmt.Sprintf("To pass it on, add to  %s  here, and in %s to  results: %s", filesFrom(f.Names[0]), f.Names[0], jobfile.AsList(f.Names[1:]))
	case UnknownOrigin:
		return "If an earlier stage makes it, add it to the results of that stage, and name that stage here, as in  " + filesFrom(f.Names...)
	case ShellVariables:
		return "To pass that on, add: " + paste.Words(SetFlags(f.Names)...)
	case ActivePython:
		return j.setupKeys(st, j.packages())
	case SharedPython:
		return j.setupKeys(st, f.Names)
	}
	return ""
}

// filesFrom returns the key files with which a stage gets the results of some others.
func filesFrom(sources ...string) string {
	if len(sources) == 1 {
		return "files: [{from: " + jobfile.AsValue(sources[0]) + "}]"
	}
	return "files: [{from: " + jobfile.AsList(sources) + "}]"
}

// readingInPlace returns the advice that lets each run of a schedule read the files of the job's folder as they are then.
func (j *Job) readingInPlace(st *task.StageSpec) string {
	dir := filepath.Clean(j.Spec.Dir)
	placement := fmt.Sprintf("placement: {require: [node=%s]}", cmp.Or(j.Cluster().Self, "NAME"))
	returnsFiles := len(st.Results)+len(st.Reports) > 0
	getsFiles := st.FilesFrom != "" || st.ItemsTravel() || task.TotalSize(st.Files)+task.TotalSize(j.Spec.Files) > 0
	if returnsFiles || getsFiles { // a workdir excludes these
		return fmt.Sprintf("To let each run read what is here by then, use the full path (this folder is %s), and write  %s", task.ShowFile(dir), placement)
	}
	return fmt.Sprintf("To let each run work in this folder, write  workdir: %s  and  %s", jobfile.AsValue(task.EscapeVars(dir)), placement)
}

// SetFlags returns the flags that pass some variables of the person's shell on to the tasks.
func SetFlags(variables []string) (flags []string) {
	for _, name := range variables {
		flags = append(flags, "--set", "env."+name)
	}
	return flags
}

// setupKeys returns the advice to make a Python environment on each machine. args are those of pip install.
func (j *Job) setupKeys(st *task.StageSpec, args []string) string {
	if st.Setup != "" {
		return fmt.Sprintf(`To make one for the job, begin setup with: python3 -m venv "$%s"`, task.SetupDirVar)
	}
	advice := "To make one for the job on each machine, write  setup: " + jobfile.AsValue(PythonSetup(args...))
	if at := slices.Index(args, "-r"); at >= 0 && at+1 < len(args) && st.Workdir == "" {
		advice += "  and  setup_files: " + jobfile.AsList(args[at+1:at+2])
	}
	return advice
}

// fetchByName says how to get the results of a stage that is about to feed a later one, because get leaves those out.
func (j *Job) fetchByName(stages []string) string {
	at := slices.IndexFunc(stages, func(name string) bool { return !j.Spec.FeedsLaterStage(j.Spec.Stage(name)) })
	if at < 0 {
		return ""
	}
	return "  They are then fetched only by the stage's name: " + paste.Command("lanjobs get %s", j.Spec.Name+"/"+stages[at])
}
