package raftnet

import (
	"sync"

	"github.com/hashicorp/raft"
)

// pipeline wraps Raft's replication pipeline to limit the size of requests and to queue the responses. The queue prevents a deadlock: a
// leader that learns of a newer term stops reading responses, so its next request would block forever, and so would raft.Shutdown.
type pipeline struct {
	inner   raft.AppendPipeline
	t       *Transport
	to      raft.ServerID
	answers chan raft.AppendFuture
	done    chan struct{}
	lull    lull
	once    sync.Once
	wg      sync.WaitGroup
}

func newPipeline(inner raft.AppendPipeline, t *Transport, to raft.ServerID) *pipeline {
	p := &pipeline{inner: inner, t: t, to: to, answers: make(chan raft.AppendFuture), done: make(chan struct{})}
	p.wg.Go(p.pass)
	return p
}

// pass queues the followers' responses until Raft reads them. The queue stays short, because Raft soon stops sending when it stops reading.
func (p *pipeline) pass() {
	late := p.t.layer.Clock.NewTimer(lullGap)
	defer late.Stop()
	defer p.lull.end()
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
			p.t.lags.answered(p.to, f.Request(), f.Response())
			if len(f.Request().Entries) == 0 && f.Response().Success {
				p.lull.extend()
				late.Reset(lullGap)
			} else {
				p.lull.end()
			}
		case <-late.C():
			p.lull.end()
		case out <- next:
			queue = queue[1:]
		case <-p.done:
			return
		}
	}
}

// AppendEntries sends log entries to a follower without waiting for the response.
func (p *pipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := p.t.muted(); err != nil {
		return nil, err
	}
	if len(req.Entries) > 0 {
		p.lull.end()
	}
	p.t.lags.offered(p.to, req, p.t.layer.Clock.Awake())
	trimEntries(req)
	return p.inner.AppendEntries(req, resp)
}

// Consumer returns the channel of responses, which arrive in the order of the requests.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

// Close closes the pipeline and waits for its goroutine.
func (p *pipeline) Close() error {
	err := p.inner.Close()
	p.once.Do(func() { close(p.done) })
	p.wg.Wait()
	return err
}
