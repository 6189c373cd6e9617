package adopt

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/runline"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// IsDue reports whether a spec lacks today's defaults. An exec has none of its own, because it runs as its target does.
func IsDue(spec *task.Spec) bool {
	isOld := func(st task.StageSpec) bool { return !st.Strict || !st.GuardsFiles }
	return !spec.IsExec() && slices.ContainsFunc(spec.Stages, isOld)
}

// Spec returns a spec with today's defaults. It returns old itself if that has them, and never modifies it.
func Spec(old *task.Spec) *task.Spec {
	if !IsDue(old) {
		return old
	}
	spec := jobfile.WithDefaults(old)
	spec.FromCommand = origin.Of(old).Kind == origin.Command // without the mark, only the old defaults have shown that
	for i := range spec.Stages {
		was, st := &old.Stages[i], &spec.Stages[i]
		if keepsSh(was) {
			setSh(spec, st)
		}
		if staysWritable(was) {
			st.ImageArgs = append(slices.Clip(st.ImageArgs), task.WritableImage)
			spec.Source = jobfile.WithStageEntry(origin.Of(spec).File(), st.Name, "image_args", task.WritableImage)
		}
	}
	return spec
}

func setSh(spec *task.Spec, st *task.StageSpec) {
	st.Shell = "sh"
	spec.Source = jobfile.WithStageValue(origin.Of(spec).File(), st.Name, "shell", st.Shell)
}

// Schedule is Spec for a schedule whose runs have succeeded on some machines. A typed command keeps only those, because no release up to
// 0.13.0 has recorded which machines share its folder.
func Schedule(old *task.Spec, succeededOn []string) *task.Spec {
	spec := Spec(old)
	if !mayUseOtherFolder(old) || len(succeededOn) == 0 {
		return spec
	}
	st := &spec.Stages[0]
	only := task.Requirement{Label: "node", Op: task.OpIn, Values: succeededOn}
	st.Require = append(slices.Clip(st.Require), only)
	spec.Source = jobfile.WithStageEntry(origin.Of(spec).File(), st.Name, "placement.require", only.String())
	return spec
}

// Channel returns an alert channel whose job file is written for today's defaults, and what changes for that job. Its scripts
// keep sh: if one failed at an optional variable, no message would arrive to say so.
func Channel(ch task.Channel) (task.Channel, []Change) {
	if !ch.AwaitsAdoption() {
		return ch, nil
	}
	ch.Strict = true
	file, _ := ch.JobFile()
	spec, diags := jobfile.Load("job.yaml", []byte(jobfile.Migrated(file)), jobfile.Options{IsStored: true})
	if len(diags) > 0 { // each message reports that
		return ch, nil
	}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		if jobfile.HasOneAttemptForWorkdir(spec, i) {
			st.Retry.Attempts = task.DefaultRetry().Attempts
		}
		st.Strict = false
		st.GuardsFiles = false
		mayFail := strings.ContainsAny(st.Run+st.Setup, "$|") // any other script needs no sh, and may be one for Windows
		if hasOnlyShScripts(st) && mayFail {
			setSh(spec, st)
		}
	}
	ch.URL = task.JobChannel + task.SecretURL(origin.Of(Spec(spec)).File())
	return ch, Changes(spec)
}

// CheckUpdate returns an error if the ledger still has a job with its old defaults. An update would replace the only sign that the last
// lines of its attempts are not masked, and viewers would get them.
func CheckUpdate(job task.JobID, stored *task.Spec) error {
	if !IsDue(stored) || task.StrictDefaults.Used(stored) {
		return nil
	}
	return task.NewProblem(task.ErrConflict, "job "+string(job)+" is of lanjobs 0.13.0 or earlier, and cannot be updated before all machines are upgraded. Nothing was changed.",
		"Retry it without an update, or submit a new job. To see who holds the upgrade back: "+paste.Command("lanjobs status"))
}

// isForDefaultSh reports whether a script has run in sh -e only because its stage names no shell.
func isForDefaultSh(st *task.StageSpec) bool {
	_, hasFirstLine := shell.Shebang(st.Run)
	isForSh := !hasFirstLine && shell.WrittenFor(st) != "pwsh"
	isForWindows := jobfile.RunsOnlyOnWindows(st) || shell.WrittenFor(st) == "" && windowsPath().MatchString(st.Run)
	return shell.Chooses(st) && isForSh && !isForWindows
}

var (
	windowsPath = lazy.Regexp(`(^|[\s"'])([A-Z]:\\|\\\\\w+\\)`)
	tabOrBreak  = lazy.Regexp(`\\[tn]`)
)

// scriptsOf returns the script and the setup of an old stage, as far as they get the strict shell.
func scriptsOf(st *task.StageSpec) (scripts []string) {
	setup := shell.SetupOf(st)
	setup.Require = st.Require
	for _, one := range []*task.StageSpec{st, &setup} {
		if !st.Strict && isForDefaultSh(one) {
			scripts = append(scripts, one.Run)
		}
	}
	return scripts
}

// echoesEscape reports whether the strict shell would print something else for a stage, without an error.
func echoesEscape(st *task.StageSpec) bool {
	return slices.ContainsFunc(scriptsOf(st), func(script string) bool {
		return shell.EchoWithEscape(script) > 0 || echoesEscapeOfVariable(script, st.Env)
	})
}

// echoesEscapeOfVariable reports whether a script echoes a variable to which it, or env, gives a \t or a \n.
func echoesEscapeOfVariable(script string, env []task.KV) bool {
	values := slices.Clone(env)
	var echoed []string
	for _, call := range shell.OutlineOf(script).Calls {
		values = append(values, call.Assigns...)
		if len(call.Words) > 0 && call.Words[0] == "echo" {
			echoed = append(echoed, task.VarsIn(strings.Join(call.Words, " "))...)
		}
	}
	return slices.ContainsFunc(values, func(v task.KV) bool { return slices.Contains(echoed, v.Name) && tabOrBreak().MatchString(v.Value) })
}

// keepsSh reports whether a stage gets shell: sh. Only that prints the same on each machine, because the echo of sh differs between systems.
func keepsSh(st *task.StageSpec) bool { return echoesEscape(st) && hasOnlyShScripts(st) }

// hasOnlyShScripts reports whether shell: sh would run both the script and the setup of an old stage as before, and one of them needs it.
func hasOnlyShScripts(st *task.StageSpec) bool {
	all := slices.DeleteFunc([]string{st.Run, st.Setup}, func(script string) bool { return script == "" })
	return len(all) > 0 && len(scriptsOf(st)) == len(all)
}

// staysWritable reports whether the container of an old stage could become read-only, because it may mount a folder of the user.
func staysWritable(st *task.StageSpec) bool {
	_, hasChosen := task.ImageFlag(st.ImageArgs, "--read-only")
	mayMount := st.Workdir != "" || len(st.Paths)+len(st.ImageArgs) > 0
	return !st.GuardsFiles && st.Image != "" && mayMount && !hasChosen
}

// mayUseOtherFolder reports whether an old schedule is a command that means the folder in which it was typed, and names no machine.
func mayUseOtherFolder(old *task.Spec) bool {
	from := origin.Of(old)
	if old.Schedule == nil || from.Kind != origin.Command || len(old.Stages) != 1 {
		return false
	}
	st := &old.Stages[0]
	namesMachines := slices.ContainsFunc(st.Require, func(r task.Requirement) bool {
		return r.Label == "node" && (r.Op == task.OpEqual || r.Op == task.OpIn)
	})
	return !st.Strict && st.Workdir != "" && !st.Broadcast && !namesMachines && !choosesWorkdir(from)
}

func choosesWorkdir(from origin.Origin) bool {
	words, _ := runline.Split(from.Line) // a line that cannot be read has no flags
	if end := slices.Index(words, "--"); end >= 0 {
		words = words[:end]
	}
	isFlag := func(word string) bool { return word == "--workdir" || strings.HasPrefix(word, "--workdir=") }
	return slices.ContainsFunc(words, isFlag) || from.SetKeys()["workdir"] != ""
}
