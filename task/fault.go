package task

// Faults is the feature that a machine's failure uses no attempt, whatever the machine has lacked.
var Faults = Feature{Level: 7}

// Blame says whether the task or its machine has failed.
type Blame string

// The values of Blame.
const (
	NoFault      Blame = ""        // the attempt has succeeded, was put off, or was stopped on purpose
	TaskFault    Blame = "task"    // counts toward retry.attempts
	MachineFault Blame = "machine" // the machine has lacked something, or was lost
)

// Fault returns whose fault the end of an attempt is.
func (p RetryPolicy) Fault(o Outcome) Blame {
	switch p.Judge(o) {
	case VerdictRetry, VerdictElsewhere, VerdictPermanent:
		return TaskFault
	case VerdictUnmet:
		return MachineFault
	}
	if o.End.MachineLost() {
		return MachineFault
	}
	return NoFault
}

// MachineLost reports whether an attempt ended because its machine crashed or could not be reached.
func (e End) MachineLost() bool {
	return e == EndLeaseLost || e == EndLeaseExpired || e == EndNotConfirmed || e.Crashed()
}
