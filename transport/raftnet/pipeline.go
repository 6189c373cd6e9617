package raftnet

import (
	"sync"

	"github.com/hashicorp/raft"
)

// pipeline is raft's pipeline with entries trimmed by bytes, and with a queue for the answers. Without the queue a leader
// that learns of a newer term from an answer stops reading answers while its next request waits for room: that goroutine
// then never ends, and neither does raft.Shutdown.
type pipeline struct {
	inner   raft.AppendPipeline
	muted   func() error // see Transport.Mute
	answers chan raft.AppendFuture
	done    chan struct{}
	once    sync.Once
	wg      sync.WaitGroup
}

func newPipeline(inner raft.AppendPipeline, muted func() error) *pipeline {
	p := &pipeline{inner: inner, muted: muted, answers: make(chan raft.AppendFuture), done: make(chan struct{})}
	p.wg.Go(p.pass)
	return p
}

// pass moves answers into the queue even if nobody reads them. The queue stays short, because Raft soon stops sending when it stops
// reading.
func (p *pipeline) pass() {
	var queue []raft.AppendFuture
	for {
		var out chan<- raft.AppendFuture
		var next raft.AppendFuture
		if len(queue) > 0 {
			out, next = p.answers, queue[0]
		}
		select {
		case f := <-p.inner.Consumer():
			queue = append(queue, f)
		case out <- next:
			queue = queue[1:]
		case <-p.done:
			return
		}
	}
}

// AppendEntries sends a request.
func (p *pipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := p.muted(); err != nil {
		return nil, err
	}
	trimEntries(req)
	return p.inner.AppendEntries(req, resp)
}

// Consumer returns the answers in the order of the requests.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

// Close ends the pipeline.
func (p *pipeline) Close() error {
	err := p.inner.Close()
	p.once.Do(func() { close(p.done) })
	p.wg.Wait()
	return err
}
