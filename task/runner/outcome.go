package runner

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/plaintext"
	"lanjobs/task/text/size"
)

// outcomeOf converts a command's exit status into an Outcome. Unsigned 32-bit exit codes of Windows, such as 0xC0000005, become
// signed numbers, as PowerShell shows them.
func outcomeOf(e *guard.Exit) task.Outcome {
	o := task.Outcome{ExitCode: int(int32(e.Code)), Signal: e.Signal, RunMillis: e.RunMillis}
	switch {
	case e.NoSlot:
		return task.NoSlot()
	case e.StartError != "":
		o.End = task.EndStartFailed
		o.Message = e.StartError
		o.Lacks = cmp.Or(e.Lacks, task.Need{Kind: task.NeedStart}) // nothing has run twice if another machine tries
	case e.GuardDied && e.Reason == task.StopLeaseLost:
		o.End, o.Message = task.EndLeaseLost, "killed because a lease ended while its machine was asleep, frozen or out of memory"
	case e.GuardDied:
		o.End = task.EndGuardDied
	case e.Reason == task.StopStalled && e.Limit > 0:
		o.End, o.Message = task.EndStalled, "no output, progress or checkpoint for "+duration.Format(e.Limit)+stallHint
	case e.Reason == task.StopLeaseLost:
		o.End = task.EndLeaseLost
	case e.Reason == task.StopFenced:
		o.End, o.Message = task.EndLeaseLost, "killed because it had lost its lease"
	case e.Reason == task.StopTimeout && e.Limit > 0:
		o.End, o.Message = task.EndTimeout, "the job allows "+duration.Format(e.Limit)+" (timeout)"
	case e.Reason != "":
		o.End, o.Message = e.Reason.End(), task.StoppedMessage(e.Reason)
	case e.OOM && e.MemoryMB > 0:
		o.End, o.Message = task.EndOutOfMemory, "out of memory: limit "+size.MiB(e.MemoryMB, size.Rough)
		if e.Code == 0 && e.Signal == 0 {
			o.Message += onOOMHint
		}
	case e.Signal != 0 && e.OOM:
		o.End, o.Message = task.EndOutOfMemory, fmt.Sprintf("killed by signal %d (out of memory)", e.Signal)
	case e.OOM && e.Code == 0: // the other programs of a pipeline have seen a normal end of their input
		o.End, o.Message = task.EndOutOfMemory, childKilled(e)+onOOMHint
	case e.Signal != 0:
		o.End, o.Message = task.EndSignal, task.SignalMessage(e.Signal)
	default:
		o.End = task.EndExited
		if e.OOM {
			o.Message = childKilled(e)
		}
	}
	if e.MachineOOM && e.Reason == "" {
		o.Lacks = task.Need{Kind: task.NeedMemory}
	}
	if len(e.Survivors) > 0 {
		o.Message = strings.TrimPrefix(fmt.Sprintf("%s; processes that survived SIGKILL: %v", o.Message, e.Survivors), "; ")
	}
	o.Message = task.OneLine(o.Message)
	return o
}

// childKilled explains the end of a command that has outlived a kill for lack of memory.
func childKilled(e *guard.Exit) string {
	if e.InferredOOM {
		return "the kernel probably killed one of its processes: out of memory"
	}
	return "the kernel killed one of its processes: out of memory"
}

const onOOMHint = " (to let exit code 0 count, set on_oom: continue)"

// applyOnOOM takes a kill for lack of memory out of an exit if the stage trusts its exit code, and that code means success.
func (r *record) applyOnOOM(e *guard.Exit) {
	succeeded := e.Signal == 0 && r.ExitCodes.Meaning(e.Code) == task.ExitOK
	if succeeded && r.OnOOM == task.OnOOMContinue {
		e.OOM, e.MachineOOM = false, false
	}
}

// errGuard means that the guard cannot be started or reached.
var errGuard = errors.New("guard")

// LackOf returns what the machine has lacked if Start has failed with err. It is zero if err shows no fault of the machine.
func LackOf(err error) task.Need {
	fault := preflight.MachineError(err, "", "")
	switch {
	case fault != nil && fault.Lacks.Kind == task.NeedFolder: // Start returns only the errors of the node's own folder
		return task.Need{Kind: task.NeedDisk}
	case fault != nil, errors.Is(err, errGuard):
		return task.Need{Kind: task.NeedSystem}
	}
	return task.Need{}
}

// stallHint is the hint in the error message of a stalled task: a pipe may have buffered the task's output.
const stallHint = ". If it was working, a pipe may have buffered its output: use stdbuf -oL, sed -u or grep --line-buffered, " +
	"call lanjobs task progress now and then, or set a longer stall_timeout"

// wantsTail reports whether the last lines of a task's log are stored with its outcome. They are stored for failures, because they usually
// show the cause.
func wantsTail(o task.Outcome) bool {
	switch o.End {
	case task.EndExited:
		return o.ExitCode != 0
	case task.EndSignal, task.EndOutOfMemory, task.EndTimeout, task.EndStalled, task.EndBadResults:
		return true
	}
	return false
}

// readOutputs reads a LANJOBS_OUTPUT file, which has lines of name=value. If a name appears twice, the last value counts. Without a file
// there are no outputs. It passes each line to note.
func readOutputs(path string, note func(task.KV)) ([]task.KV, error) {
	data, err := readOutputFile(path)
	if err != nil {
		return nil, err
	}
	return parseOutputs(data, note)
}

func parseOutputs(data []byte, note func(task.KV)) ([]task.KV, error) {
	var out []task.KV
	at := map[string]int{}
	file, err := plaintext.DecodeLoosely(data) // >> writes UTF-16 in Windows PowerShell
	if err != nil {
		return nil, err
	}
	n := 0
	for line := range strings.Lines(file) {
		n++
		text := strings.TrimRight(line, "\r\n")
		if text == "" {
			continue
		}
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("line %d is not name=value: %.80q", n, text)
		}
		kv := task.KV{Name: name, Value: value}
		if err := taskclient.CheckOutput(kv); err != nil {
			return nil, fmt.Errorf("line %d: %w: %s", n, err, task.Explain(err).Hint)
		}
		note(kv)
		if i, ok := at[name]; ok {
			out[i] = kv
			continue
		}
		at[name] = len(out)
		out = append(out, kv)
	}
	total := 0
	for _, kv := range out {
		total += len(kv.Name) + len(kv.Value)
	}
	if total > task.MaxShardOutputBytes {
		return nil, fmt.Errorf("the outputs have %d bytes, but at most %d are allowed: save the data in a file and use the file's name as the output", total, task.MaxShardOutputBytes)
	}
	return out, nil
}

// notStarted returns the outcome of an attempt whose preparation failed with err. It returns nil for an unexpected error, such as a full
// disk. The caller holds Runner.mu.
func (a *attempt) notStarted(err error) *task.Outcome {
	ended, _ := errors.AsType[*workspace.Ended](err)
	bad, _ := errors.AsType[*preflight.StartError](err)
	switch {
	case a.abort != nil && a.stop != "": // Stop has canceled the download of the input files, or a wait
		return &task.Outcome{End: a.stop.End()}
	case ended != nil:
		return &ended.Outcome
	case errors.Is(err, task.ErrStaleFence):
		return &task.Outcome{End: task.EndLeaseLost}
	case bad == nil:
		return nil
	case bad.Unmet:
		return &task.Outcome{End: task.EndUnmet, Message: task.OneLine(bad.Text), Lacks: bad.Lacks}
	}
	o := outcomeOf(&guard.Exit{Code: bad.Code, StartError: cmp.Or(bad.Text, "the command cannot be started")})
	if bad.OfMachine || a.record.ExitCodes.Meaning(bad.Code) == task.ExitMissing {
		o.Lacks = bad.Lacks // the leader decides whether the attempt counts
	} else if bad.Lacks.Kind == task.NeedFolder {
		o.Lacks = task.Need{} // missing_workdir: fail
	}
	return &o
}
