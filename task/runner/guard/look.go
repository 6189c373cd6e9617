package guard

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/process"
)

// This file serves checkpoint_every: it says which files a task is writing, and holds the task still while the node copies them. See "a save
// leaves no task frozen" in docs/internals/laws.md.

// Look says what a task was writing at one moment.
type Look struct {
	process.Writing
	At  int64       `json:"at"`  // by files.Now
	Ran task.Millis `json:"ran"` // how long the task had run, without the time for which it was frozen or held
}

// HoldLimit is how long a hold lasts unless the node renews it.
const HoldLimit = 10 * time.Second

// holdState says whether an attempt stands still for a look. A yield has its own state, so that neither ends the other's freeze.
type holdState struct {
	id           int64 // that of the node's OpHold, or holdForTerm; 0 while the attempt is not held
	since, until task.Boot
	total        time.Duration // how long it was held before
}

// holdForTerm is the id of the hold that the guard takes by itself.
const holdForTerm = -1

// isAtWork reports whether a command runs, and is neither frozen nor ending.
func (a *attempt) isAtWork() bool {
	isEnding := a.stop.reason != "" || a.stop.killing || a.finishing
	return a.alive() && !a.frozen.on && !isEnding
}

// handleLook handles OpLook and OpHold. The caller holds mu.
func (g *guard) handleLook(a *attempt, m *Message) {
	answer := &Message{Op: m.Op, X: a.x, From: m.From}
	if !a.isAtWork() {
		g.notify(answer)
		return
	}
	if m.Op == OpHold {
		g.hold(a, m.From)
	}
	go func() {
		answer.Look = g.look(a)
		g.mu.Lock()
		defer g.mu.Unlock()
		g.notify(answer)
	}()
}

// handleRelease handles OpRelease. The caller holds mu.
func (g *guard) handleRelease(a *attempt, m *Message) {
	wasHeld := a.hold.id == m.From
	if wasHeld {
		g.release(a)
	}
	g.notify(&Message{Op: OpRelease, X: a.x, From: m.From, WasHeld: wasHeld})
}

// hold makes the next look stop the processes of an attempt. The caller holds mu.
func (g *guard) hold(a *attempt, id int64) {
	now := g.clock.Boot()
	if a.hold.id == 0 {
		a.hold.since = now
	}
	a.hold.id = id
	a.hold.until = now.Add(HoldLimit)
}

// release ends a hold. A save is no sign of life, so the stall_timeout goes on where it was. The caller holds mu.
func (g *guard) release(a *attempt) {
	if a.hold.id == 0 {
		return
	}
	lasted := g.clock.Boot().Sub(a.hold.since)
	a.hold = holdState{total: a.hold.total + lasted}
	a.heard = min(a.heard+lasted, g.clock.Awake())
	go g.applyFreeze(a)
}

// releaseAll ends the holds of a node whose connection has ended. The caller holds mu.
func (g *guard) releaseAll() {
	for _, a := range g.held {
		if a.hold.id != holdForTerm {
			g.release(a)
		}
	}
}

// look returns what an attempt is writing. If it is held, it stands still by then.
func (g *guard) look(a *attempt) *Look {
	g.mu.Lock()
	ran := a.ran(g.clock.Boot()) - a.hold.total
	g.mu.Unlock()
	at := files.Now() // before the freeze, which must not count as a rest
	g.applyFreeze(a)
	a.frozen.signalling.Lock()
	stopped := a.frozen.stopped
	a.frozen.signalling.Unlock()
	return &Look{Writing: g.writing(a, stopped), At: at, Ran: task.MillisOf(ran)}
}

// termAfterLook sends SIGTERM to a held attempt, so that it can open no file between the last look and the signal.
func (g *guard) termAfterLook(a *attempt) {
	last := g.look(a)
	last.At = files.Now()
	g.noteMembers(a)
	<-g.clock.After(files.FineStep) // what a handler writes must get a later date
	g.mu.Lock()
	if a.hold.id == holdForTerm {
		a.stop.lastLook = last
	}
	g.mu.Unlock()
	g.sendTerm(a)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.release(a)
}
