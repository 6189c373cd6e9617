package runner

import (
	"slices"
	"time"

	"lanjobs/task/runner/guard"
)

// question is a message to the guard that waits for its answer, which has the same Op and From.
type question struct {
	guard.Message
	answer chan guard.Message
}

// answerTimeout ends the wait for an answer that was lost with the connection to the guard.
const answerTimeout = time.Minute

// askGuard asks the guard about a running attempt.
func (r *Runner) askGuard(a *attempt, m guard.Message) (_ guard.Message, answered bool) {
	r.mu.Lock()
	if a.ended || a.link == nil {
		r.mu.Unlock()
		return guard.Message{}, false
	}
	q := &question{m, make(chan guard.Message, 1)}
	over := a.over.Changed()
	a.questions = append(a.questions, q)
	a.send(m)
	r.mu.Unlock()
	select {
	case answer := <-q.answer:
		return answer, true
	case <-over:
	case <-r.ctx.Done():
	case <-r.clock.After(answerTimeout):
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	a.questions = slices.DeleteFunc(a.questions, func(other *question) bool { return other == q })
	return guard.Message{}, false
}

// answer hands a message of the guard to its question. The caller holds Runner.mu.
func (a *attempt) answer(m *guard.Message) {
	at := slices.IndexFunc(a.questions, func(q *question) bool { return q.Op == m.Op && q.From == m.From })
	if at >= 0 {
		a.questions[at].answer <- *m
		a.questions = slices.Delete(a.questions, at, at+1)
	}
}
