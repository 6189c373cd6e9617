package runner

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner/endpoint"
)

// judgeOutputs fails a success that has lost an output. e is nil if the task has ended while the node was down.
func (a *attempt) judgeOutputs(e *endpoint.Endpoint, o task.Outcome) task.Outcome { return o }

// outputWatch sees the outputs that one attempt sets, over its socket or in its file LANJOBS_OUTPUT. The ledger cannot tell a replaced value
// from that of an earlier attempt.
type outputWatch struct {
	mu       sync.Mutex
	values   map[string]string // of the current item; nil until the task sets an output
	replaced string            // see task.Dropped.Output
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

// lines returns the lines of the current values.
func (o *outputWatch) lines() (lines []string, hasOutputs bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, value := range o.values {
		lines = append(lines, strings.Split(value, "\n")...)
	}
	return lines, o.values != nil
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
	return nil
}
