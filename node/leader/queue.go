package leader

import "lanjobs/fsm"

// queue holds the commands that wait for the writer. Renewals of leases overtake all others, so that neither thousands of new jobs nor a
// flood of requests costs a running task its lease. Each part has its own bound; a command that finds its part full is refused.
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

// begin puts the commands that open a term before all others.
func (q *queue) begin(rs []*request) { q.first = append(rs, q.first...) }

// take removes what fits into one batch: renewals first, then at least one other command, so that neither part waits for ever.
func (q *queue) take() []*request {
	size := 0
	out := fill(&q.first, &size)
	return append(out, fill(&q.others, &size)...)
}

// fill takes requests from a list while they fit into the batch, and at least one. size is the batch's size so far.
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
		if n > 0 && *size+len(buf) > maxBatchBytes {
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

// drain removes everything.
func (q *queue) drain() []*request {
	all := append(q.first, q.others...)
	*q = queue{}
	return all
}
