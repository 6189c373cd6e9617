package worker

import (
	"bytes"
	"strconv"
	"sync"
	"time"

	"lanjobs/task"
)

// writes holds the sequence numbers and request ids of one attempt's writes, by which the leader recognises retries.
type writes struct {
	saving chan struct{} // one token: checkpoints are saved one at a time, so that their numbers arrive in order

	mu         sync.Mutex // guards all below
	seq        uint64     // of the last checkpoint tried; a number is never used for two contents
	checkpoint *task.Checkpoint
	progressed time.Duration // awake clock at the last progress sent, 0 = none yet
	requests   uint64        // ids made for its writes
	put        pendingPut
}

func newWrites(c *task.Checkpoint) *writes {
	w := &writes{saving: make(chan struct{}, 1), checkpoint: c}
	if c != nil {
		w.seq = c.Seq
	}
	return w
}

func (w *writes) nextSeq(leap uint64) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seq += leap
	return w.seq
}

func (w *writes) setCheckpoint(seq uint64, data []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checkpoint = &task.Checkpoint{Seq: seq, Data: bytes.Clone(data)}
}

// last returns the newest accepted checkpoint that this node knows of, nil if there is none.
func (w *writes) last() *task.Checkpoint {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.checkpoint
}

// saved reports whether the next attempt can go on from a checkpoint.
func (w *writes) saved() bool { return w.last() != nil }

// mayProgress reports whether a progress text may be sent now, and notes it.
func (w *writes) mayProgress(awake time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.progressed != 0 && awake-w.progressed < progressEvery {
		return false
	}
	w.progressed = awake
	return true
}

// pendingPut is the last write of a shared key whose outcome is unknown, if the task gave no request id. An identical write reuses its id.
// Otherwise the retry of a conditional write that succeeded would fail.
type pendingPut struct {
	id        task.RequestID
	key       string
	value     []byte
	ifVersion *uint64
}

// newRequest returns a request id that is unique within the attempt, even across restarts of the node.
func (w *writes) newRequest(x task.ExecutionID, incarnation uint64) task.RequestID {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nextRequest(x, incarnation)
}

func (w *writes) nextRequest(x task.ExecutionID, incarnation uint64) task.RequestID {
	w.requests++
	return task.RequestID(string(x) + "-" + strconv.FormatUint(incarnation, 36) + "-" + strconv.FormatUint(w.requests, 36))
}

func (w *writes) beginPut(x task.ExecutionID, incarnation uint64, key string, value []byte, ifVersion *uint64) task.RequestID {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := &w.put
	same := p.ifVersion == ifVersion || p.ifVersion != nil && ifVersion != nil && *p.ifVersion == *ifVersion
	if p.id == "" || p.key != key || !bytes.Equal(p.value, value) || !same {
		*p = pendingPut{id: w.nextRequest(x, incarnation), key: key, value: bytes.Clone(value), ifVersion: ifVersion}
	}
	return p.id
}

func (w *writes) endPut(id task.RequestID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.put.id == id {
		w.put = pendingPut{}
	}
}
