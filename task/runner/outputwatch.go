package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner/endpoint"
	"lanjobs/task/runner/files"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/paste"
)

// judgeOutputs fails a success that has lost an output.
func (a *attempt) judgeOutputs(o task.Outcome) task.Outcome {
	loss, isLost := a.lostOutput()
	if !isLost || !a.succeeded(o) {
		return o
	}
	if loss.IsUnanswered {
		return task.Outcome{End: task.EndLeaseLost, Message: loss.Why, RunMillis: o.RunMillis}
	}
	return failedAfterAll(o, loss.Why)
}

// outputLoss says why an output is not what its task meant it to be.
type outputLoss struct {
	Why          string
	IsUnanswered bool // the cluster was at fault, so another attempt may succeed
}

// ofItem returns the outcome of a batch whose current item has the loss.
func (l outputLoss) ofItem() task.Outcome {
	if l.IsUnanswered {
		return task.Outcome{End: task.EndLeaseLost, Message: l.Why}
	}
	return task.Outcome{End: task.EndExited, ExitCode: task.DataError, Message: l.Why}
}

// outputWatch sees the outputs that one attempt sets, over its socket or in its file LANJOBS_OUTPUT. The ledger cannot tell a replaced value
// from that of an earlier attempt.
type outputWatch struct {
	mu       sync.Mutex
	values   map[string]string     // of the current item; nil until the task sets an output
	replaced string                // see task.Dropped.Output
	refused  map[string]outputLoss // by name, the outputs whose last call has failed
	file     string                // has the storedWatch; "" once the task has ended
	isStored bool                  // the file exists
}

// storedWatch is the part of an outputWatch that a restarted node needs for its verdict.
type storedWatch struct {
	Lists    map[string]string
	Replaced string
	Refused  map[string]outputLoss
}

const (
	maxRefused   = 100     // bounds outputWatch.refused; further names are not noted
	maxWatchFile = 8 << 20 // is far more than the outputs of a task need as JSON
)

// watchOutputs names the file of the attempt's watch, and reads it if the node has restarted since the task started.
func (a *attempt) watchOutputs(file string, resumed bool) {
	o := &a.outputs
	o.mu.Lock()
	defer o.mu.Unlock()
	o.file = file
	if !resumed {
		return
	}
	var stored storedWatch
	text, _ := files.ReadRegular(file, maxWatchFile) // most tasks have none
	if json.Unmarshal(text, &stored) == nil {
		o.values, o.replaced, o.refused = stored.Lists, stored.Replaced, stored.Refused
		o.isStored = true
	}
}

// storeWatch writes the file of the attempt's watch, unless there was never anything to note.
func (a *attempt) storeWatch() {
	o := &a.outputs
	o.mu.Lock()
	defer o.mu.Unlock()
	lists := maps.Clone(o.values)
	maps.DeleteFunc(lists, func(name, _ string) bool { return !slices.Contains(a.record.ListOutputs, name) })
	isNeeded := o.isStored || len(lists) > 0 || len(o.refused) > 0
	if o.file == "" || !isNeeded {
		return
	}
	text, _ := json.Marshal(storedWatch{Lists: lists, Replaced: o.replaced, Refused: o.refused}) // cannot fail
	_ = files.WriteWhole(o.file, text, 0o600)                                                    // only a restart needs the file
	o.isStored = true
}

// stopStoring is called when the task has ended. Closing its endpoint does not wait for a request that is just failing, which would
// otherwise write the file after the attempt's files were removed.
func (o *outputWatch) stopStoring() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.file = ""
}

// lostOutput reports whether a task has lost an output so far.
func (a *attempt) lostOutput() (_ outputLoss, isLost bool) {
	o := &a.outputs
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case a.record.isLenient():
	case len(o.refused) > 0:
		return o.refused[slices.Min(slices.Collect(maps.Keys(o.refused)))], true
	case o.replaced != "":
		why := fmt.Sprintf("it set the output %s more than once, and shards.from would get only the last value. Set it once, with a line for each task: %s",
			o.replaced, paste.Command(`list=$(ls *.mp4); lanjobs task output %s "$list"`, o.replaced))
		return outputLoss{Why: task.OneLine(why)}, true
	}
	return outputLoss{}, false
}

// noteOutput is called for each value that the task sets.
func (a *attempt) noteOutput(kv task.KV) {
	o := &a.outputs
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.values == nil {
		o.values = map[string]string{}
	}
	if slices.Contains(a.record.ListOutputs, kv.Name) && losesLine(o.values[kv.Name], kv.Value) {
		o.replaced = cmp.Or(o.replaced, kv.Name)
	}
	o.values[kv.Name] = kv.Value
	delete(o.refused, kv.Name)
}

// noteRefusal is called for each value that the task has failed to set.
func (o *outputWatch) noteRefusal(name string, err error) {
	name = clip.Bytes(name, task.MaxNameLength+1) // a longer one is not allowed, and must not turn into one that is
	problem := task.Explain(err)
	loss := outputLoss{Why: fmt.Sprintf("its output %q was refused: %s. To fix it, %s", name, problem.Detail, cmp.Or(problem.Hint, "set another value"))}
	if errors.Is(err, task.ErrNoLeader) || errors.Is(err, task.ErrStaleFence) {
		loss = outputLoss{Why: fmt.Sprintf("it got no answer when it set the output %q", name), IsUnanswered: true}
	}
	loss.Why = task.OneLine(loss.Why)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.refused == nil {
		o.refused = map[string]outputLoss{}
	}
	if len(o.refused) < maxRefused {
		o.refused[name] = loss
	}
}

// losesLine reports whether a new value lacks a line of the old one. A list that grows loses none.
func losesLine(old, now string) bool {
	kept := map[string]bool{"": true}
	for line := range strings.SplitSeq(now, "\n") {
		kept[line] = true
	}
	return slices.ContainsFunc(strings.Split(old, "\n"), func(line string) bool { return !kept[line] })
}

// nextItem forgets the values of a finished item. The next item of a batch has its own.
func (o *outputWatch) nextItem() {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.values)
}

func (o *outputWatch) firstReplaced() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.replaced
}

// watchedBackend shows an attempt the outputs that its task has stored over the socket.
type watchedBackend struct {
	endpoint.Backend
	attempt *attempt
}

func (b watchedBackend) Output(ctx context.Context, as *task.Assignment, kv task.KV, request task.RequestID) error {
	if err := b.Backend.Output(ctx, as, kv, request); err != nil {
		return err
	}
	b.attempt.noteOutput(kv)
	b.attempt.storeWatch()
	return nil
}

// OutputRefused implements endpoint.RefusalWatcher.
func (b watchedBackend) OutputRefused(name string, err error) {
	b.attempt.outputs.noteRefusal(name, err)
	b.attempt.storeWatch()
}
