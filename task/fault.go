package task

// Faults is the feature that a machine's failure uses no attempt, whatever the machine has lacked.
var Faults = Feature{Level: 7}

// Fault says whether the task or its machine has failed.
type Fault string

// The values of Fault.
const (
	NoFault      Fault = ""        // the attempt has succeeded, was put off, or was stopped on purpose
	TaskFault    Fault = "task"    // counts toward retry.attempts
	MachineFault Fault = "machine" // the machine has lacked something, or was lost
)

// Fault returns whose fault the end of an attempt is.
func (p RetryPolicy) Fault(o Outcome) Fault {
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
