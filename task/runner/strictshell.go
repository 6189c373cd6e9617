package runner

import (
	"bytes"
	"fmt"
	"runtime"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/output"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/text/lazy"
)

// judgeShell explains the failures of the strict shell, for a task or a setup script. A variable that the script itself lacks fails it
// permanently, even after exit code 0: the error may have ended only a subshell.
func (r *Runner) judgeShell(a *attempt, exit *guard.Exit, o task.Outcome) task.Outcome {
	if !a.record.StrictShell || o.End != task.EndExited {
		return o
	}
	s := strictScript{logs: r.cfg.Logs, record: a.record, path: a.record.paths(r.cfg).Script}
	if !exit.Silent {
		if unset, found := s.findUnset(); found {
			o.ExitCode = task.DataError
			o.AfterStop = ""
			o.Message = task.OneLine(s.explainUnset(unset))
			return o
		}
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

// The errors of bash, dash and BusyBox for a variable that is not set.
const unsetError = `: (?:unbound variable|parameter not set)\r?\n`

var (
	ownUnset = lazy.Regexp(`^: (?:eval: )?(?:line )?(\d+): (?:eval: )?\$?(\S+)` + unsetError) // after the path of the script
	anyUnset = lazy.Regexp(unsetError)
)

// longestUnsetError is more than such an error needs, with the path of the script.
const longestUnsetError = 8 << 10

// findUnset searches the log for the first variable that the script itself has lacked. Other attempts wait meanwhile, so of a log above
// the usual limit it reads only that much, and the end.
func (s strictScript) findUnset() (_ unsetVariable, found bool) {
	query := output.Query{Execution: s.record.execution()}
	var text []byte
	for read := 0; read < task.MaxLogBytes; {
		piece, err := s.logs.Read(query)
		if err != nil || len(piece.Data) == 0 {
			return unsetVariable{}, false
		}
		text = append(text[max(len(text)-longestUnsetError, 0):], piece.Data...)
		if unset, found := s.unsetIn(text); found || piece.Done {
			return unset, found
		}
		query.From = piece.Next
		read += len(piece.Data)
	}
	return s.unsetIn([]byte(s.tail()))
}

func (s strictScript) unsetIn(log []byte) (_ unsetVariable, found bool) {
	for {
		_, log, found = bytes.Cut(log, []byte(s.path))
		if !found {
			return unsetVariable{}, false
		}
		if match := ownUnset().FindSubmatch(log[:min(len(log), longestUnsetError)]); match != nil {
			return unsetVariable{line: string(match[1]), name: string(match[2])}, true
		}
	}
}

func (s strictScript) tail() string { return s.logs.Tail(s.record.execution(), task.MaxTailBytes) }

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
const brokenPipe = 141

// explainFailure returns the cause and the fix of a failure that sh -e may not have had, or "".
func (s strictScript) explainFailure(code int) string {
	line := s.logs.FailedPipe(s.record.execution())
	place := "the script"
	if line != "" {
		place = s.place(line)
	}
	fix := "write { PROGRAM || true; } | …"
	if !s.record.SetupRun { // the key shell would change run too
		fix += ", or add shell: sh"
	}
	switch {
	case code == brokenPipe && runtime.GOOS != "windows":
		return fmt.Sprintf("a program in %s still wrote when its reader had ended, as with | head (SIGPIPE). To allow that, %s", place, fix)
	case anyUnset().MatchString(s.tail()):
		return "another file uses a variable that is not set. If the script reads that file, as source and conda activate do, write set +u before that line"
	case line != "":
		return fmt.Sprintf("%s has failed. Each program of a pipeline counts. If one may fail, as grep does without a match, %s", place, fix)
	}
	return ""
}
