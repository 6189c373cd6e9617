package follow

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/files/remake"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
	"lanjobs/transport/stream"
)

// The faults that only the printer can see.
const (
	causeRepeated  apitype.OutputCause = "repeated"   // an attempt was repeated after a part of its standard output was written
	causeRetried   apitype.OutputCause = "retried"    // a shard was retried after its turn in the ordered output
	causeNoSuccess apitype.OutputCause = "no_success" // see Logs.NeedsSuccess
)

// trace is what is known of an attempt until the stream says whether it counts.
type trace struct {
	gaps    []apitype.OutputRecord
	printed bool
}

// losses collects what is wrong with the printed output.
type losses struct {
	found       []apitype.OutputRecord // bounded by the size of the job
	currentItem int                    // how many shards have CauseCurrentItem
	skipped     int                    // how many have CauseSkipped
}

func (l *losses) add(r *apitype.OutputRecord) { l.found = append(l.found, *r) }

// addGaps adds the gaps of the attempt that counts for a shard.
func (l *losses) addGaps(t *trace, end *apitype.OutputRecord) {
	ran := t.printed || end.State == task.ShardSucceeded.String()
	for _, gap := range t.gaps {
		if ran || gap.Cause != apitype.CauseNoLog { // an attempt that never started has no log
			gap.State = end.State
			l.add(&gap)
		}
	}
}

// addDoubt adds what the end of a shard says about its output.
func (l *losses) addDoubt(end *apitype.OutputRecord) {
	switch end.Cause {
	case "":
	case apitype.CauseCurrentItem:
		l.currentItem++
	case apitype.CauseSkipped:
		l.skipped++
	default:
		l.add(end)
	}
}

// Lost returns an error if output that can be data is incomplete or repeated. Other output is a log, whose faults it only mentions on
// standard error. Call it after Copy or Follow.
func (l *Logs) Lost(ctx context.Context) error {
	if n := l.losses.currentItem; n > 0 {
		l.Report.Warn("lanjobs: note: in %s the current item ran again. If it had printed something before, the output has that too.", wording.Count(n, "task"))
	}
	if n := l.losses.skipped; n > 0 {
		l.Report.Note("lanjobs: note: the output lacks %s whose work an earlier job has done (shard_key).", wording.Count(n, "task"))
	}
	fault := l.outputError(ctx)
	switch {
	case fault == nil:
		return nil
	case l.Whole:
	case l.Prefix || l.Report.Screen.OutTTY || l.Report.Screen.OutLog:
		l.Report.Warn("lanjobs: note: %s", fault.Detail)
		l.offerRemake(ctx)
		return nil
	}
	return fault
}

// outputError returns what is wrong with the printed output, or nil.
func (l *Logs) outputError(ctx context.Context) *exit.Error {
	all := l.losses.found
	if len(all) == 0 {
		if out := l.Sinks["stdout"]; out != nil && !out.TTY && out.splitLine() {
			return &exit.Error{Code: exit.Bad,
				Detail: fmt.Sprintf("the output is changed: a line of more than %d MiB was split, because another task printed at the same time.", maxPartialLine>>20)}
		}
		return nil
	}
	slices.SortStableFunc(all, func(a, b apitype.OutputRecord) int {
		return cmp.Or(strings.Compare(a.Stage, b.Stage), a.Shard-b.Shard)
	})
	chosen := l.faultToExplain()
	first := all[chosen]
	for _, r := range all[chosen+1:] {
		if r.Fence == first.Fence && r.Cause == first.Cause {
			first.Bytes += r.Bytes
		}
	}
	detail := l.explain(ctx, &first)
	names := slices.Compact(task.Map(all, func(r apitype.OutputRecord) string { return r.Name() }))
	if others := slices.DeleteFunc(names, func(name string) bool { return name == first.Name() }); len(others) > 0 {
		detail += fmt.Sprintf(" The output of %s is affected too.", SomeOf(others[:min(len(others), namesShown)], len(others)))
	}
	return &exit.Error{Code: exit.Bad, Detail: detail, Hint: l.cure(ctx, &first)}
}

// faultToExplain returns the index of the fault that the error explains. Within the first stage, one that needs a remake comes first,
// because that retry covers the stage's failed shards too.
func (l *Logs) faultToExplain() int {
	found := l.losses.found
	goesFirst := func(r apitype.OutputRecord) bool { return r.Stage == found[0].Stage && l.needsRemake(&r) }
	return max(slices.IndexFunc(found, goesFirst), 0)
}

// explain says what is wrong.
func (l *Logs) explain(ctx context.Context, r *apitype.OutputRecord) string {
	if r.Cause == causeRetried {
		return "the output is incomplete: a failed task was retried after its turn."
	}
	of := "the output of " + l.label(ctx, r)
	why := exit.Sentence(stream.Explain(r))
	switch r.Cause {
	case causeRepeated:
		return of + " is not that of one run: the task was started again after a part of its output was written."
	case causeNoSuccess:
		return of + " is incomplete: the task has not succeeded; its state is " + r.State + "."
	case apitype.CauseDropped:
		if !l.Data {
			return of + " is incomplete: " + why + " The limit is the job's keep_output."
		}
		return of + " is incomplete: " + why + " The task did not wait for this command, which did not reach it in time."
	case apitype.CauseCut, apitype.CauseBuffered, apitype.CauseResumed, apitype.CauseShortCopy:
		return of + " may be incomplete: " + why
	}
	return of + " is incomplete: " + why
}

// cure says how to get the right output. It returns "" if the only way is to run the same job again.
func (l *Logs) cure(ctx context.Context, r *apitype.OutputRecord) string {
	step := PrintInOrder(l.job)
	switch r.Cause {
	case causeNoSuccess:
		if r.State == task.ShardFailed.String() {
			return report.Typing(report.TryAgain, paste.Command("lanjobs retry %s", l.job)).String()
		}
	case causeRetried, causeRepeated:
		return step.String()
	case apitype.CauseDropped:
		if l.Data {
			return "For large data, let the task write a file, and name it with --results."
		}
	case apitype.CauseUnreadable, apitype.CauseShortCopy:
		if l.Data { // any other command can simply be repeated
			return "When the machine answers again, " + step.String()
		}
	}
	return l.remakeHint(ctx, r)
}

// needsRemake reports whether a record is lost output that a later command has asked for in order.
func (l *Logs) needsRemake(r *apitype.OutputRecord) bool {
	return l.Query.InOrder && !l.Data && isLostResult(r)
}

// remakeHint suggests a retry if a record needs one. Otherwise it returns "".
func (l *Logs) remakeHint(ctx context.Context, r *apitype.OutputRecord) string {
	if !l.needsRemake(r) {
		return ""
	}
	return remake.Retry{Job: l.job, Stage: r.Stage, Lost: l.losses.lostIn(r.Stage), Selected: l.Query.Shards}.Hint(ctx, l.API)
}

// offerRemake prints the suggestion of remakeHint where the loss is no error, as at a terminal.
func (l *Logs) offerRemake(ctx context.Context) {
	if len(l.losses.found) == 0 {
		return
	}
	if hint := l.remakeHint(ctx, &l.losses.found[l.faultToExplain()]); hint != "" {
		l.Report.Note("lanjobs: %s", hint)
	}
}

// isLostResult reports whether a record is a gap in the output of a success, which another attempt would probably close.
func isLostResult(r *apitype.OutputRecord) bool {
	return r.Cause.IsLoss() && r.State == task.ShardSucceeded.String()
}

// lostIn returns the shards of a stage that have succeeded, and whose output is lost.
func (l *losses) lostIn(stage string) (shards []int) {
	for _, r := range l.found {
		if r.Stage == stage && isLostResult(&r) {
			shards = append(shards, r.Shard)
		}
	}
	return shards
}

// PrintInOrder returns the step that prints each task's output whole, from the attempt that counts.
func PrintInOrder(job task.JobID) report.Step {
	return report.Typing(report.PrintInOrder, paste.Command("lanjobs logs %s -k", job))
}
