package runner

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/output"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
)

// noteShell records what the shell of a task or a setup script does.
func (r *record) noteShell(stage *task.StageSpec) {
	r.StrictShell = shell.IsStrict(stage)
	r.ChecksPipes = shell.ChecksPipes(stage)
	r.HasStopHandler = shell.HasStopHandler(stage)
}

// judgeShell explains the failures of the strict shell, for a task or a setup script. A variable that the script itself lacks fails it
// permanently, even after exit code 0: the error may have ended only a subshell. So does a pipeline that has cut a subshell short.
func (r *Runner) judgeShell(a *attempt, exit *guard.Exit, o task.Outcome) task.Outcome {
	if !a.record.StrictShell && !a.record.ChecksPipes || o.End != task.EndExited {
		return o
	}
	s := strictScript{logs: r.cfg.Logs, record: a.record, path: a.record.paths(r.cfg).Script}
	var found shellErrors
	if !exit.Silent {
		found = s.findErrors()
	}
	switch {
	case found.unset.name != "" && a.record.StrictShell:
		o.ExitCode = task.DataError
		o.AfterStop = ""
		o.Message = task.OneLine(s.explainUnset(found.unset))
		return o
	case found.cutLine != "" && a.succeeded(o):
		return failedAfterAll(o, s.explainCut(found.cutLine))
	}
	hasOwnCause := o.Message != "" || o.ExitCode == preflight.NotFound
	if a.failed(o) && !hasOwnCause {
		o.Message = s.explainFailure(o.ExitCode)
	}
	return o
}

// strictScript is a script that has ended in the strict shell.
type strictScript struct {
	logs   *output.Folder
	record *record
	path   string // with which the shell begins its errors
}

// unsetVariable is a place where a script has used a variable that is not set.
type unsetVariable struct{ line, name string }

// shellErrors are the first errors of a log that its script may have survived.
type shellErrors struct {
	unset   unsetVariable
	cutLine string // see shell.CutSubshellNote
}

// The errors of bash, dash and BusyBox for a variable that is not set.
const unsetError = `: (?:unbound variable|parameter not set)\r?\n`

var (
	ownUnset = lazy.Regexp(`^: (?:eval: )?(?:line )?(\d+): (?:eval: )?\$?(\S+)` + unsetError) // after the path of the script
	anyUnset = lazy.Regexp(unsetError)
	ownCut   = lazy.Regexp(`^: line (\d+): ` + shell.CutSubshellNote)
)

// longestUnsetError is more than such an error needs, with the path of the script.
const longestUnsetError = 8 << 10

// findErrors searches the log for the errors of the script itself. Other attempts wait meanwhile, so of a log above
// the usual limit it reads only that much, and the end.
func (s strictScript) findErrors() shellErrors {
	search := errorSearch{script: s.path}
	err := s.logs.CopyTo(&search, s.record.execution())
	search.found.add(search.window, s.path)
	if errors.Is(err, errLongLog) {
		search.found.add(s.end(""), s.path)
	}
	return search.found
}

// errorSearch is an io.Writer that looks for shellErrors.
type errorSearch struct {
	script  string
	found   shellErrors
	window  []byte // what is not searched yet, behind the end of what is
	written int
}

var errLongLog = errors.New("the log is longer than the search")

func (e *errorSearch) Write(data []byte) (int, error) {
	const fullWindow = 8 * longestUnsetError
	e.window = append(e.window, data...)
	if len(e.window) >= fullWindow {
		e.found.add(e.window, e.script)
		e.window = append(e.window[:0], e.window[len(e.window)-longestUnsetError:]...)
	}
	e.written += len(data)
	if e.written > task.MaxLogBytes {
		return len(data), errLongLog
	}
	return len(data), nil
}

// add reads a piece of the log. The errors begin with the path of the script.
func (e *shellErrors) add(log []byte, script string) {
	for e.unset.name == "" {
		_, rest, found := bytes.Cut(log, []byte(script))
		if !found {
			return
		}
		log = rest
		message := log[:min(len(log), longestUnsetError)]
		if match := ownUnset().FindSubmatch(message); match != nil {
			e.unset = unsetVariable{line: string(match[1]), name: string(match[2])}
		}
		if match := ownCut().FindSubmatch(message); match != nil && e.cutLine == "" {
			e.cutLine = string(match[1])
		}
	}
}

// end returns the last lines of a stream of the log; see output.Query.
func (s strictScript) end(stream string) []byte {
	const lines = 100
	end, _ := s.logs.Read(output.Query{Execution: s.record.execution(), Stream: stream, Tail: lines, Limit: longestUnsetError}) // empty without a log
	return end.Data
}

// place names a line of the script for a message.
func (s strictScript) place(line string) string {
	if s.record.SetupRun {
		return "line " + line + " of setup"
	}
	return "line " + line + " of run"
}

func (s strictScript) explainUnset(unset unsetVariable) string {
	const allow = "To allow unset variables, write set +u before that line"
	place := s.place(unset.line)
	switch {
	case !s.hasText(unset.name): // in $((n + 1)), bash takes the value of n for a name, and a value may be a secret
		return fmt.Sprintf("a variable is not set (%s); the log names it. %s", place, allow)
	case strings.HasSuffix(unset.name, "[@]"), strings.HasSuffix(unset.name, "[*]"): // before bash 4.4
		return fmt.Sprintf(`the array %[1]s is empty or not set (%[2]s). If it may be empty, write ${%[1]s[@]+"${%[1]s[@]}"}`, unset.name[:len(unset.name)-3], place)
	case unset.name == "LANJOBS_SCHEDULED_FOR":
		return fmt.Sprintf("%s is not set (%s), because no schedule has started this job. Submit it, and then try it: lanjobs schedule trigger NAME", unset.name, place)
	case strings.HasPrefix(unset.name, "LANJOBS_"):
		return fmt.Sprintf("%s is not set (%s), because this task has no such value. If it may be empty, write ${%[1]s:-}", unset.name, place)
	}
	return fmt.Sprintf("%s is not set (%s). Set it in env, or write ${%[1]s:-} if it may be empty. %[3]s", unset.name, place, allow)
}

// hasText reports whether the file of the script contains a text.
func (s strictScript) hasText(text string) bool {
	const longestScript = 16 << 20
	script, err := files.ReadRegular(s.path, longestScript)
	return err == nil && bytes.Contains(script, []byte(text))
}

// brokenPipe is the exit code that a shell has for a program that SIGPIPE has ended.
const brokenPipe = "141"

// explainFailure returns the cause and the fix of a failure that sh -e may not have had, or "".
func (s strictScript) explainFailure(code int) string {
	failure, isOfPipe := s.logs.FailedPipe(s.record.execution())
	switch {
	case s.record.StrictShell && anyUnset().Match(s.end("")):
		return "another file uses a variable that is not set. If the script reads that file, as source and conda activate do, write set +u before that line"
	case isOfPipe && failure.ExitCode == brokenPipe:
		return fmt.Sprintf("%s still wrote when its reader had ended (SIGPIPE in %s), so its work may be incomplete. If that is right, %s",
			failure.Program, s.place(failure.Line), pipeFix)
	case isOfPipe:
		return fmt.Sprintf("%s has failed in a pipe (%s)%s", failure.Program, s.place(failure.Line), s.advice())
	case strconv.Itoa(code) == brokenPipe && runtime.GOOS != "windows":
		return "a program still wrote when its reader had ended, as with | head (SIGPIPE). To allow that, " + pipeFix
	}
	return ""
}

// explainCut continues the sentence "exit 0, but".
func (s strictScript) explainCut(line string) string {
	return fmt.Sprintf("a pipe in %s has failed in a subshell, whose other commands did not run%s", s.place(line), s.advice())
}

const pipeFix = "write { PROGRAM || true; } | …"

// advice offers to ignore a failure only if no program has printed an error. Ignoring a failed dump | gzip gives an empty archive.
func (s strictScript) advice() string {
	for line := range bytes.Lines(output.WithoutPipeNotes(s.end("stderr"))) {
		if !bytes.Contains(line, []byte(shell.CutSubshellNote)) {
			return ""
		}
	}
	return ". Only if the failure is expected, " + pipeFix
}
