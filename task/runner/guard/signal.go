package guard

// A task's processes are signalled only through the methods of this file and killProcesses. They are called without guard.mu, and may take
// time. For one attempt, sendFreeze and sendThaw alternate and never overlap. sendTerm follows the last sendThaw, except in termAfterLook.
// A kill waits for nothing.

// sendTerm asks a task to end. One that ignores the signal gets none, because it may have started a program since that does not.
func (g *guard) sendTerm(a *attempt) {
	g.mu.Lock() // keeps the pid from being used after the command has ended
	defer g.mu.Unlock()
	if !a.stop.noticed || a.done.has(partMain) {
		return
	}
	a.stop.unexplained = !a.stop.hasFile
	a.stop.signalled = true
	c := a.launch.Container
	if c != nil && a.launch.savesAfterStop() && c.Terminate() == nil {
		return
	}
	a.terminate()
	if a.launch.savesAfterStop() { // while the last look is still true
		a.stop.members.TermTimed()
	}
	if a.launch.HasStopHandler {
		go g.resumeShell(a, a.stop.members)
	}
}

// sendFreeze stops the processes of a task where they are.
func (g *guard) sendFreeze(a *attempt) *stoppedProcesses {
	if c := a.launch.Container; c != nil && c.SetFrozen(true) == nil {
		return &stoppedProcesses{}
	}
	return g.stopProcesses(a)
}

// sendThaw undoes sendFreeze. It is also called after a frozen task was killed.
func (g *guard) sendThaw(a *attempt, stopped *stoppedProcesses) {
	if c := a.launch.Container; c != nil {
		_ = c.SetFrozen(false) // fails if the container has ended
	}
	stopped.resume()
}
