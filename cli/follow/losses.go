package follow

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"lanjobs/cli/exit"
	"lanjobs/task"
)

// lossKind says why a file or pipe did not get exactly what a task has printed.
type lossKind uint8

const (
	lossDropped    lossKind = iota // the machine dropped the middle of the log before it was read
	lossCut                        // the log is not marked as complete
	lossUnreadable                 // the machine with the log does not answer
	lossNoLog                      // no machine has a log of the attempt
	lossRepeated                   // an attempt was repeated after a part of its standard output was written
	lossRetried                    // a shard was retried after its turn in the ordered output
)

// loss is a fault in the output of one attempt.
type loss struct {
	kind      lossKind
	attempt   Attempt
	execution task.ExecutionID // "" if no machine has answered
	bytes     int64            // for lossDropped
	err       error            // for lossUnreadable and lossNoLog
}

// losses collects what is wrong with the printed output. Only the end of the job tells which faults matter: the output of an attempt that
// was repeated is not needed.
type losses struct {
	mu     sync.Mutex
	shards map[ShardKey]*shardOutput // bounded by the size of the job
	found  []loss
}

// shardOutput is what is known about the attempts of one shard.
type shardOutput struct {
	grants    int                // how many attempts were announced
	newest    task.ExecutionID   // the newest attempt whose machine has answered
	written   []task.ExecutionID // the attempts of which standard output was written
	succeeded bool
	// With lanjobs task next, an attempt that is replaced still counts for the items that it has finished.
	counted  []countedAttempt
	overlaps bool // such an attempt has printed, and the item that it had in hand ran again
}

type countedAttempt struct {
	grant     int
	execution task.ExecutionID
}

// counts reports whether an attempt has finished items. x is "" if its machine has not answered.
func (s *shardOutput) counts(grant int, x task.ExecutionID) bool {
	return slices.ContainsFunc(s.counted, func(c countedAttempt) bool { return c.execution == x || x == "" && c.grant == grant })
}

// change calls do with the record of a shard, under the lock.
func (l *losses) change(k ShardKey, do func(*shardOutput)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shards == nil {
		l.shards = map[ShardKey]*shardOutput{}
	}
	if l.shards[k] == nil {
		l.shards[k] = &shardOutput{}
	}
	do(l.shards[k])
}

// granted counts a new attempt of a shard, and returns how many there are now.
func (l *losses) granted(k ShardKey) (n int) {
	l.change(k, func(s *shardOutput) { s.grants++; n = s.grants })
	return n
}

func (l *losses) succeeded(k ShardKey) { l.change(k, func(s *shardOutput) { s.succeeded = true }) }

// finishedItems records that the newest attempt of a shard has finished some items before it failed or moved.
func (l *losses) finishedItems(k ShardKey, x task.ExecutionID) {
	l.change(k, func(s *shardOutput) { s.counted = append(s.counted, countedAttempt{s.grants, x}) })
}

// answered records that a piece of an attempt's log has arrived. written means that it is standard output for a file or pipe.
func (l *losses) answered(k ShardKey, x task.ExecutionID, written bool) {
	l.change(k, func(s *shardOutput) {
		if older(s.newest, x) {
			s.newest = x
		}
		if written && !slices.Contains(s.written, x) {
			s.written = append(s.written, x)
		}
	})
}

// older reports whether attempt x began before attempt y. An execution id is the attempt's fence, without leading zeros.
func older(x, y task.ExecutionID) bool {
	return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)) < 0
}

// replaced reports whether a later attempt of the shard takes the place of this one. x is "" if the attempt's machine has not answered.
func (l *losses) replaced(a Attempt, x task.ExecutionID) (yes bool) {
	l.change(a.key(), func(s *shardOutput) { yes = s.replaced(a, x) })
	return yes
}

func (s *shardOutput) replaced(a Attempt, x task.ExecutionID) bool {
	if s.counts(a.grant, x) {
		return false
	} else if x == "" {
		return a.grant < s.grants
	}
	return older(x, s.newest)
}

func (l *losses) add(f loss) {
	l.change(f.attempt.key(), func(*shardOutput) { l.found = append(l.found, f) })
}

// relevant returns the faults that make the output wrong, in the order of their shards. once means that no output may appear twice.
func (l *losses) relevant(once bool) (out []loss) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for k, s := range l.shards {
		if once && slices.ContainsFunc(s.written, func(x task.ExecutionID) bool { return x != s.newest && !s.counts(0, x) }) {
			out = append(out, loss{kind: lossRepeated, attempt: Attempt{Job: k.Job, Stage: k.Stage, Shard: k.Shard}})
		}
	}
	for _, f := range l.found {
		switch s := l.shards[f.attempt.key()]; {
		case f.kind != lossDropped && s.replaced(f.attempt, f.execution):
		case f.kind == lossNoLog && !s.succeeded && !f.attempt.Ran: // an attempt that never started has no log
		default:
			out = append(out, f)
		}
	}
	slices.SortStableFunc(out, func(a, b loss) int {
		return cmp.Or(cmp.Compare(a.attempt.Stage, b.attempt.Stage), cmp.Compare(a.attempt.Shard, b.attempt.Shard))
	})
	return out
}

// overlapping returns how many shards may have printed the beginning of an item twice. once means that no output should appear twice.
func (l *losses) overlapping(once bool) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.shards {
		if s.overlaps || once && slices.ContainsFunc(s.written, func(x task.ExecutionID) bool { return x != s.newest }) {
			n++
		}
	}
	return n
}

const resultsHint = "To get large data safely, let the task write a file: lanjobs run --results FILE -- sh -c 'COMMAND > FILE'"

// Lost returns an error if output that can be data is incomplete or repeated. Other output is a log, whose faults it only mentions on
// standard error. Call it after Copy or Follow.
func (l *Logs) Lost() error {
	fault := l.fault()
	switch {
	case fault == nil:
		return nil
	case l.Prefix || l.Screen.OutTTY || l.Screen.OutLog:
		l.Screen.Warn("lanjobs: note: %s", fault.Detail)
		return nil
	}
	return fault
}

// fault returns what is wrong with the printed output, or nil.
func (l *Logs) fault() *exit.Error {
	all := l.losses.relevant(l.Once)
	if len(all) == 0 {
		if n := l.losses.overlapping(l.Once); n > 0 {
			l.Screen.Say("lanjobs: note: in %s the item in hand ran again. If it had printed something before, the output has that too.", task.Count(n, "shard"))
		}
		if out := l.Sinks["stdout"]; out != nil && !out.TTY && out.splitLine() {
			return &exit.Error{Code: exit.Bad, Hint: resultsHint,
				Detail: fmt.Sprintf("the output is changed: a line of more than %d MiB was split, because another shard printed at the same time.", maxPartialLine>>20)}
		}
		return nil
	}
	detail, hint := all[0].explain(l.Data)
	if others := len(slices.CompactFunc(all, func(a, b loss) bool { return a.attempt.key() == b.attempt.key() })) - 1; others > 0 {
		detail += fmt.Sprintf(" The output of %s is not right either.", task.Count(others, "other shard"))
	}
	return &exit.Error{Code: exit.Bad, Detail: detail, Hint: hint}
}

// explain says what is wrong and what to type. data is Logs.Data.
func (f loss) explain(data bool) (detail, hint string) {
	name, ref := f.attempt.Label(), string(f.attempt.Job)+"/"+f.attempt.Name()
	incomplete := "the output of " + name + " is incomplete: "
	switch f.kind {
	case lossRepeated:
		return "the output of " + name + " is not that of one run: the shard was started again after a part of its output was written.",
			"Run the job again. What its last attempt printed: lanjobs logs " + ref + " · why it was repeated: lanjobs show " + ref
	case lossRetried:
		return "the output is incomplete: a failed shard was retried after its turn.", "All output: lanjobs logs " + string(f.attempt.Job)
	case lossDropped:
		detail = fmt.Sprintf("%sits middle is missing (%s). A machine keeps %d MiB of what an attempt prints.", incomplete, task.Bytes(f.bytes), task.MaxLogBytes>>20)
		if !data {
			return detail, "To get all of it, run the job with: lanjobs run … > FILE"
		}
		return detail + " The task did not wait for this command: a machine runs an older lanjobs, or this command did not reach it in time.",
			"Check the versions: lanjobs status. " + resultsHint
	case lossCut:
		return "the output of " + name + " may be incomplete: its machine was lost, its disk was full, or a program was stopped while it printed.",
			"What the machine has stored: lanjobs logs " + ref + " --tail 20 · check its disk: lanjobs doctor"
	case lossNoLog:
		return incomplete + exit.Sentence(task.Explain(f.err).Detail), "Run the job again. " + resultsHint
	}
	return incomplete + exit.Sentence(task.Explain(f.err).Detail), "When the machine answers again: lanjobs logs " + ref
}
