package fsm

import (
	"strings"

	"lanjobs/task"
)

// This file lists the jobs that are tied to their caller, which is the lanjobs run --attach that has submitted them. The ledger does not
// know whether a caller lives. The caller's node finds that out, and cancels the job (package node/machine/callers).

// CallerPrefix begins the request id of a submit whose job is tied to its caller.
const CallerPrefix = "lanjobs-caller."

// Tying is the feature of jobs that are tied to their caller.
var Tying = task.Feature{Level: 14}

// Tied returns the sequence numbers of the unfinished jobs that are tied to their caller, oldest first. The list must not be changed.
func (js *Jobs) Tied() []int { return js.tied }

func (j *Job) isTied() bool { return strings.HasPrefix(string(j.Request), CallerPrefix) }

// untie frees a finished job from its caller before a retry. That caller has exited, so its node would cancel the retry.
func (e jobEdit) untie() {
	if e.j.isTied() && e.s.Nodes.allHave(Tying) {
		delete(e.s.Jobs.byRequest, e.j.Request)
		e.j.Request = ""
	}
}
