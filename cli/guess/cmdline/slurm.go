package cmdline

import (
	"cmp"
	"io"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess"
	"lanjobs/cli/guess/slurm"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/text/paste"
)

// ForSlurm is for a command that executes scripts for Slurm. It finds what each of them lacks.
func ForSlurm(c *command.Call, req *request.Request, spec *task.Spec, isRepeated bool) iter.Seq[guess.Finding] {
	locate := func(name string) string {
		if rest, isAtHome := strings.CutPrefix(name, "~/"); isAtHome {
			return filepath.Join(c.Machine.Getenv("HOME"), rest)
		}
		if filepath.IsAbs(name) {
			return name
		}
		return filepath.Join(cmp.Or(req.Folder(), req.Dir), name)
	}
	line := slurm.Line{Keys: keysOf(req, spec), Dir: req.Folder(), Tasks: tasksOf(req), MayBePipe: !isRepeated && paste.Here() == paste.Unix}
	return func(yield func(guess.Finding) bool) {
		if request.IsLauncher(c) { // the person was told when the schedule was made
			return
		}
		for _, script := range slurm.ExecutedBy(req.Command, func(name string) string { return readScript(locate(name)) }) {
			advice := script.Advise(line)
			if !advice.HasFindings() {
				continue
			}
			fixed := slurmLine(c, req, advice)
			if req.Command[0] == script.Name {
				fixed.Command = slices.Concat(script.Command(isExecutable(locate(script.Name))), req.Command[1:])
			}
			found := guess.Finding{What: slurm.Explain(script, advice, fixed)}
			if advice.IsWrong {
				found.Kind = guess.WrongResults
			}
			if !yield(found) {
				return
			}
		}
	}
}

// slurmLine returns the typed line, ready for the flags of the advice.
func slurmLine(c *command.Call, req *request.Request, advice *slurm.Advice) slurm.TypedLine {
	var replaced []string
	if advice.Pipe != "" {
		replaced = []string{"shards"}
	}
	line := slurm.TypedLine{Command: req.Command}
	line.Flags, _ = c.RetypeWithout(replaced...)
	if req.InCurrentFolder() && !req.NamesMachines() && !req.Place.Here && !req.Place.Local { // under Slurm, all machines share the folder
		line.Flags = append(line.Flags, "--here")
	}
	if req.ReadsStdin() {
		line.Use = report.BehindPipe
	}
	return line
}

// keysOf returns the keys that matter to a script for Slurm, as far as the line sets them with --set or a flag.
func keysOf(req *request.Request, spec *task.Spec) (keys []string) {
	st := &spec.Stages[len(spec.Stages)-1]
	for key := range req.Set {
		keys = append(keys, key)
	}
	for _, variable := range st.Env {
		keys = append(keys, "env."+variable.Name)
	}
	if req.Name != "" {
		keys = append(keys, "name")
	}
	if req.Jobs > 0 {
		keys = append(keys, "parallelism")
	}
	if req.Needs.GPU != "" || req.Needs.GPUMemory != "" || req.Sets("resources.gpu_memory") {
		keys = append(keys, "resources.gpu")
	}
	return keys
}

func tasksOf(req *request.Request) slurm.Tasks {
	switch repeat := req.List.Repeat; {
	case repeat == request.NTimes:
		return slurm.Numbered
	case repeat == request.EachLine:
		return slurm.EachLine
	case repeat != request.Once, req.Sets("shards", "shards.range", "shards.items", "shards.files"):
		return slurm.OtherList
	}
	return slurm.Once
}

// maxScriptBytes is how much of a script is read. Of a longer one, usually only the header can be understood.
const maxScriptBytes = 256 << 10

// readScript returns the beginning of a regular file, or "". Opening a named pipe would block, and reading it would take the task's input.
func readScript(path string) string {
	isOwnStream := strings.HasPrefix(path, "/dev/std") || strings.HasPrefix(path, "/dev/fd/")
	if isOwnStream || !mentions.IsRegular(path) {
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, maxScriptBytes)) // what could be read is enough for a hint
	return string(text)
}
