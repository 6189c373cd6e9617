package task

// ProtectsItemFiles reports whether the item files that a failed batch has changed fail with it. A stage with several attempts has said
// that its command may be repeated.
func (s *StageSpec) ProtectsItemFiles() bool { return s.Retry.Attempts <= 1 && s.TakesAllItems() }

// MayHaveRun reports whether the task of an attempt may have started. Nobody knows that of a machine that was lost.
func (o Outcome) MayHaveRun() bool {
	return o.RunMillis > 0 || o.End == EndExited || o.End.MachineLost() || o.End.LostInRestart()
}
