package guard

// answerSteps handles OpSteps: has a program or shell of the task lost a step at a stop?
func (g *guard) answerSteps(a *attempt, question int64) {
	g.mu.Lock()
	members := a.stop.members
	isSignalled := a.stop.signalled // a step that has ended before the signal is whole
	g.mu.Unlock()
	ofProgram := members.HasLostStep()
	ofShell := isSignalled && members.ShellHasLostStep()
	if c := a.launch.Container; c != nil {
		ofProgram, ofShell = c.HasLostStep(g.clock)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.notify(&Message{Op: OpSteps, X: a.x, From: question, HasLostStep: ofProgram || ofShell})
}
