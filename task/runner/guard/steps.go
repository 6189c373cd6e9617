package guard

// answerSteps handles OpSteps: has the task's first process ended at a stop, and has another of its programs lost a step since?
func (g *guard) answerSteps(a *attempt, question int64) {
	g.mu.Lock()
	signalled := a.stop.members
	g.mu.Unlock()
	hasLost := signalled.HasLostStep()
	if c := a.launch.Container; c != nil {
		hasLost = c.HasLostStep(g.clock)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.notify(&Message{Op: OpSteps, X: a.x, From: question, HasLostStep: hasLost})
}
