package jobfile

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/names"
	"lanjobs/task/text/plaintext"
	"lanjobs/task/text/wording"
)

// adviser writes the notes about what earlier releases read in another way. It cannot refuse a job file.
type adviser struct {
	places keyPlaces
	folder *jobFolder
	o      *Options
}

// meaningNotes names the inputs that the first release read in another way, and says how to write either meaning (CHANGELOG.md, 0.2.0).
func (a adviser) meaningNotes(spec *task.Spec, f *file) (out []string) {
	for i, s := range f.stages {
		st := &spec.Stages[i]
		_, files := s.values["shards.files"]
		notes := append([]string{a.itemNote(st, files), homeNote(st), firstLineNote(st), absoluteResultNote(st)}, task.Map(st.EnvFiles, a.envFileNote)...)
		for _, note := range notes {
			if note != "" && !slices.Contains(out, note) { // stages inherit from the top level
				out = append(out, note)
			}
		}
	}
	return append(out, a.ageNotes()...)
}

// ageNotes is for a time to keep something that is written in minutes, and may be meant as months.
func (a adviser) ageNotes() (out []string) {
	for _, k := range keysIn(inTop) {
		written := a.places[k.name]
		if !k.isAge || written == nil {
			continue
		}
		if note := duration.MonthsNote(written.Value); note != "" {
			out = append(out, k.name+" "+note)
		}
	}
	return out
}

func (a adviser) itemNote(st *task.StageSpec, itemsAreFiles bool) string {
	if itemsAreFiles || a.o.FromCommand || len(st.Columns) > 0 { // the first release had no tables, and only files for a typed command
		return ""
	}
	item := shell.FirstLiteral(st)
	if item == "" {
		return ""
	}
	return fmt.Sprintf(`the item %s stays as it is: the shell does not read its quotes or $. To let it, write eval "PROGRAM $LANJOBS_ITEM"`, names.Quote(item))
}

func homeNote(st *task.StageSpec) string {
	var places []string
	for _, kv := range st.Env {
		if shell.BeginsAtHome(kv.Value) && kv.Name != "PATH" && !LooksSecret(kv.Name) { // these are never meant for another machine
			places = append(places, kv.Name)
		}
	}
	if word := shell.ArgumentAtHome(st.Command); word != "" {
		places = append(places, "the argument "+names.Quote(word))
	}
	if len(places) == 0 {
		return ""
	}
	return fmt.Sprintf(`the ~ in %s becomes the home folder on the task's machine, as ${HOME} does. To keep it for another machine, set TILDE to "~" and write ${TILDE}/`,
		wording.FirstFew(places, 5, ", "))
}

func firstLineNote(st *task.StageSpec) string {
	first, found := shell.Shebang(st.Run)
	if !found || !shell.Chooses(st) || first.Name() == "sh" || !first.AlsoFitsSh(st.Run) {
		return ""
	}
	return fmt.Sprintf("the #! line chooses %s, so the script runs only on machines that have it. To run it with sh, write shell: sh", names.Quote(first.Program))
}

// maxEnvFile is more than a machine accepts as an env file.
const maxEnvFile = 4 << 20

// envFileNote looks at the env file of this machine, if it has one. A note never shows a value, which may be a secret.
func (a adviser) envFileNote(path string) string {
	path, _ = task.ExpandVars(path, maxEnvFile, func(name string) (string, bool) {
		if name == "HOME" {
			home, err := os.UserHomeDir()
			return home, err == nil
		}
		if a.o.MachineVar == nil {
			return "", false
		}
		return a.o.MachineVar(name)
	})
	fsys, name, _, err := a.folder.disk.root("", path)
	if err != nil {
		return ""
	}
	data, _ := readFile(fsys, name, maxEnvFile) // the task's machine reports a file that cannot be read
	text, _ := plaintext.Decode(data)
	var changed []string
	for n, line := range plaintext.Lines(text) {
		name, written, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "export "), "=")
		switch name, value := strings.TrimSpace(name), plaintext.WithoutComment(written); {
		case !names.ValidVariable(name) || plaintext.IsQuoted(value):
		case value != strings.TrimSpace(written):
			changed = append(changed, fmt.Sprintf("%s (line %d) ends before its #, which begins a comment", name, n))
		case shell.BeginsAtHome(value) && !LooksSecret(name):
			changed = append(changed, fmt.Sprintf("the ~ in %s (line %d) becomes the home folder", name, n))
		}
	}
	if len(changed) == 0 {
		return ""
	}
	return fmt.Sprintf("in %s, %s. To keep a value as it is written, put it in quotes", path, wording.FirstFew(changed, 3, "; "))
}
