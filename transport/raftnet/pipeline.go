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
//
// It also finds out when its follower is idle (idle.go), and paces the empty requests while the follower rests (rest.go).
type pipeline struct {
	inner   raft.AppendPipeline
	t       *Transport
	to      raft.ServerID
	answers chan raft.AppendFuture
	done    chan struct{}
	idle    idleState
	once    sync.Once
	wg      sync.WaitGroup

	// Only pass uses these. The timer ticks during a pause. At other times it fires if the next answer is late.
	timer task.Timer
	pause pause
}

func newPipeline(inner raft.AppendPipeline, t *Transport, to raft.ServerID) *pipeline {
	p := &pipeline{inner: inner, t: t, to: to, answers: make(chan raft.AppendFuture), done: make(chan struct{})}
	p.wg.Go(p.pass)
	return p
}

// pass queues the followers' responses until Raft reads them. The queue stays short, because Raft soon stops sending when it stops reading.
func (p *pipeline) pass() {
	p.timer = p.t.layer.Clock.NewTimer(idleTimeout)
	defer p.timer.Stop()
	defer p.idle.end()
	defer p.idle.setSteady(false)
	var queue []raft.AppendFuture
	for {
		var out chan<- raft.AppendFuture // nil, and so never ready, while the queue is empty
		var next raft.AppendFuture
		if len(queue) > 0 {
			out = p.answers
			next = queue[0]
		}
		select {
		case answer := <-p.inner.Consumer():
			queue = append(queue, answer)
			p.noteAnswer(answer)
		case <-p.timer.C():
			isResting := p.tick()
			// Raft steps down without answers, so it gets the last one again. That is safe: it confirms no entry, and
			// "only an entry is proof" (docs/internals/laws.md).
			if isResting && len(queue) == 0 {
				queue = append(queue, p.pause.answer)
			}
		case out <- next:
			queue = queue[1:]
		case <-p.done:
			return
		}
	}
}

// noteAnswer decides from an answer whether the follower is idle. It begins a pause if the follower has also accepted a rest.
func (p *pipeline) noteAnswer(answer raft.AppendFuture) {
	req, resp := answer.Request(), answer.Response()
	p.t.lags.answered(p.to, req, resp)
	isSteady := resp.Success && !acceptsRest(resp) && p.feedsStandBy()
	p.idle.setSteady(isSteady)
	if len(req.Entries) > 0 || !resp.Success {
		p.idle.end()
		p.timer.Reset(idleTimeout)
		return
	}
	p.idle.extend()
	if acceptsRest(resp) && p.idle.hold() {
		p.beginPause(answer)
	} else {
		p.endPause()
	}
}

func (p *pipeline) feedsStandBy() bool {
	guard := p.t.guard.Load()
	return guard != nil && !guard.votes(task.NodeID(p.to))
}

// tick handles the timer, and reports whether the follower still rests.
func (p *pipeline) tick() (isResting bool) {
	left := p.pause.due - p.t.layer.Clock.Awake()
	isAnswerLate := !p.idle.holds()
	wasFrozen := left < -idleTimeout // this process has not run for a while
	if isAnswerLate || wasFrozen {
		p.idle.setSteady(false)
		p.idle.end()
		return false
	}
	isLastTick := left <= repeatEvery/2
	if isLastTick {
		p.endPause()
	} else {
		p.scheduleTick()
	}
	return true
}

// pause is the time between two requests to a resting follower.
type pause struct {
	answer raft.AppendFuture // with which the follower has accepted the rest
	step   time.Duration     // how often that answer is repeated to Raft
	due    time.Duration     // when the next request goes, by Clock.Awake
}

func (p *pipeline) beginPause(answer raft.AppendFuture) {
	clock := p.t.layer.Clock
	every := p.t.restEvery(task.NodeID(p.to))
	p.pause = pause{answer: answer, step: every, due: clock.Awake() + async.UntilTick(clock, every)}
	if every == restEveryVoter { // only voters count for the leader's lease
		p.pause.step = repeatEvery
	}
	p.scheduleTick()
}

// scheduleTick sets the timer to the next tick of the pause.
func (p *pipeline) scheduleTick() { p.timer.Reset(async.UntilTick(p.t.layer.Clock, p.pause.step)) }

// endPause lets the next empty request go, and gives its answer idleTimeout to arrive.
func (p *pipeline) endPause() {
	p.idle.release()
	p.timer.Reset(idleTimeout)
}

// AppendEntries sends log entries to a follower without waiting for the response.
func (p *pipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if len(req.Entries) > 0 {
		p.idle.end()
		p.t.addFingerprint(req)
	} else {
		isIdle := p.idle.awaitRelease()
		if isIdle && p.t.mayRest() {
			*offerIn(req) = []byte(restOffer)
		}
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
	p.t.compareAgain(p.to)
	err := p.inner.Close()
	p.once.Do(func() { close(p.done) })
	p.wg.Wait()
	return err
}
