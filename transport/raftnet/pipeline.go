package raftnet

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// pipeline wraps Raft's replication pipeline to limit the size of requests and to queue the responses. The queue prevents a deadlock: a
// leader that learns of a newer term stops reading responses, so its next request would block forever, and so would raft.Shutdown.
type pipeline struct {
	inner   raft.AppendPipeline
	t       *Transport
	to      raft.ServerID
	answers chan raft.AppendFuture
	done    chan struct{}
	idle    idleState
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
	clock := p.t.layer.Clock
	timer := clock.NewTimer(idleTimeout)
	defer timer.Stop()
	defer p.idle.end()
	var queue []raft.AppendFuture
	var rest pause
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
			if len(f.Request().Entries) > 0 || !f.Response().Success {
				p.idle.end()
				continue
			}
			p.idle.extend()
			if acceptsRest(f.Response()) && p.idle.hold() {
				rest = p.pauseAfter(f)
				timer.Reset(async.UntilTick(clock, rest.step))
			} else {
				p.idle.release()
				timer.Reset(idleTimeout)
			}
		case <-timer.C():
			overdue := clock.Awake() - rest.due
			if !p.idle.holds() || overdue > idleTimeout { // an answer is late, or this process was frozen
				p.idle.end()
				continue
			}
			if len(queue) == 0 {
				queue = append(queue, rest.answer) // this confirms no entry, and only an entry is proof (docs/internals/rules.md)
			}
			if overdue < -repeatEvery/2 {
				timer.Reset(async.UntilTick(clock, rest.step))
			} else {
				p.idle.release()
				timer.Reset(idleTimeout)
			}
		case out <- next:
			queue = queue[1:]
		case <-p.done:
			return
		}
	}
}

// pause is the time between two requests to a resting follower.
type pause struct {
	answer raft.AppendFuture // with which the follower has accepted the rest
	step   time.Duration     // how often that answer is repeated to Raft
	due    time.Duration     // when the next request goes, by Clock.Awake
}

func (p *pipeline) pauseAfter(answer raft.AppendFuture) pause {
	clock, every := p.t.layer.Clock, p.t.restEvery(task.NodeID(p.to))
	next := pause{answer: answer, step: every, due: clock.Awake() + async.UntilTick(clock, every)}
	if every == restEveryVoter { // only voters count for the leader's lease
		next.step = repeatEvery
	}
	return next
}

// AppendEntries sends log entries to a follower without waiting for the response.
func (p *pipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if len(req.Entries) > 0 {
		p.idle.end()
	} else if p.idle.awaitRelease() && p.t.mayRest() {
		*offerIn(req) = []byte(restOffer)
	}
	if err := p.t.muted(); err != nil {
		return nil, err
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
