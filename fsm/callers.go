package fsm

import (
	"strings"
)

// This file tracks the jobs that are tied to their caller: the process `lanjobs run --attach` that has submitted them. The ledger does not know
// whether a caller is alive. The caller's node detects its exit, and cancels the job (package node/machine/callers).

// CallerPrefix begins the request id of a submit whose job is tied to its caller.
const CallerPrefix = "lanjobs-caller."

// Tied returns the sequence numbers of the unfinished jobs that are tied to their caller, oldest first. The list must not be changed.
func (js *Jobs) Tied() []int { return js.tied }

// isTied reports whether the job is to be cancelled when the process that has submitted it exits.
func (j *Job) isTied() bool { return strings.HasPrefix(string(j.Request), CallerPrefix) }

// untie detaches a finished job from its caller before a retry, by forgetting its request id. The caller has exited, so its node would otherwise
// cancel the retry.
func (e jobEdit) untie() {
	if e.j.isTied() && e.s.Nodes.allHave(Tying) {
		delete(e.s.Jobs.byRequest, e.j.Request)
		e.j.Request = ""
	}
}
