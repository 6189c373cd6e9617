package leader

import (
	"context"

	"lanjobs/fsm"
)

// Size limits of the leader's command queue and of one Raft entry.
const (
	maxQueue      = 16384     // capacity for renewals, and separately for all other commands; when full, callers are told to retry
	maxEntryBytes = 128 << 10 // size limit of an entry; a single larger command is still accepted
	sameJobBytes  = 128       // estimated encoded size of a submit command that repeats the previous command's job spec
)

// request is a queued command and its outcome.
type request struct {
	cmd    fsm.Command
	done   chan struct{} // closed after result or err is set
	result fsm.Result
	err    error
}

func newRequests(commands []fsm.Command) []*request {
	requests := make([]*request, len(commands))
	for i, c := range commands {
		requests[i] = &request{cmd: c, done: make(chan struct{})}
	}
	return requests
}

func (r *request) fail(err error) {
	r.err = err
	close(r.done)
}

// wait returns the result of a queued command.
func (r *request) wait(ctx context.Context) (fsm.Result, error) {
	select {
	case <-r.done:
		return r.result, r.err
	case <-ctx.Done():
		return fsm.Result{}, errNotConfirmed()
	}
}

// queue holds the commands that wait to be committed. Lease renewals have a separate list that goes first, so that a flood of other requests
// cannot make leases expire. A command is refused if its list is full.
type queue struct{ first, others []*request }

// add appends a command to the renewals or to the other commands. It returns false if that list is full.
func (q *queue) add(r *request) bool {
	part := &q.others
	if _, ok := r.cmd.(*fsm.Renew); ok {
		part = &q.first
	}
	if len(*part) >= maxQueue {
		return false
	}
	*part = append(*part, r)
	return true
}

// begin puts a new leader's initial commands at the front of the queue.
func (q *queue) begin(rs []*request) { q.first = append(rs, q.first...) }

// take removes the commands for one Raft entry. It takes lease renewals first, but always at least one other command, to prevent
// starvation.
func (q *queue) take() []*request {
	size := 0
	out := fill(&q.first, &size)
	return append(out, fill(&q.others, &size)...)
}

// fill removes and returns as many requests as fit into the Raft entry, but at least one. It adds their encoded size to *size.
func fill(part *[]*request, size *int) []*request {
	var buf []byte
	var last *fsm.SubmitJob
	n := 0
	for _, r := range *part {
		buf = buf[:0]
		if submit, ok := r.cmd.(*fsm.SubmitJob); ok && submit.SameJob(last) {
			*size += sameJobBytes
		} else {
			if ok {
				last = submit
			}
			fsm.EncodeCommand(&buf, r.cmd)
		}
		if n > 0 && *size+len(buf) > maxEntryBytes {
			break
		}
		*size += len(buf)
		n++
	}
	out := (*part)[:n:n]
	*part = (*part)[n:]
	if len(*part) == 0 {
		*part = nil
	}
	return out
}

// drain removes and returns all queued commands.
func (q *queue) drain() []*request {
	all := append(q.first, q.others...)
	*q = queue{}
	return all
}
