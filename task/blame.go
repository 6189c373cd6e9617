package task

// Blame says whether the task or its machine has failed.
type Blame string

// The values of Blame.
const (
	BlameNone    Blame = ""        // the attempt has succeeded, was put off, or was stopped on purpose
	BlameTask    Blame = "task"    // counts toward retry.attempts
	BlameMachine Blame = "machine" // the machine has lacked something, or was lost
)

// Blame returns whose fault the end of an attempt is.
func (p RetryPolicy) Blame(o Outcome) Blame {
	switch p.Judge(o) {
	case VerdictRetry, VerdictElsewhere, VerdictPermanent:
		return BlameTask
	case VerdictUnmet:
		return BlameMachine
	}
	if o.End.MachineLost() {
		return BlameMachine
	}
	return BlameNone
}

// MachineLost reports whether an attempt ended because its machine crashed or could not be reached.
func (e End) MachineLost() bool {
	return e == EndLeaseLost || e == EndLeaseExpired || e == EndNotConfirmed || e.Crashed()
}
