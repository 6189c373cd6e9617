package killtimer

import (
	"time"

	"lanjobs/task"
)

// Times says when the POSIX timers of a Timer fire. A timer whose time is 0 is off.
type Times struct {
	Continue task.Boot // a stopped guard continues
	First    task.Boot // the guard is killed, but later by the time that the machine sleeps until then
	Last     task.Boot // the guard is killed, even if the machine has slept
}

// continueLead is how long before a deadline a stopped guard continues. It needs that time to read the renewals that wait.
const continueLead = 250 * time.Millisecond

// lastStep is what Times.Last is rounded up to. Each new task has a later lease, and would otherwise cost a system call.
const lastStep = task.Boot(time.Second)

// With returns times that also allow for the deadlines of a task. If d.End has passed, the Timer would kill the guard at once.
func (t Times) With(d task.Deadlines, now task.Boot) Times {
	for _, at := range []task.Boot{d.Term.Add(-continueLead), d.Kill.Add(-continueLead), d.Kill} {
		if at > now {
			t.Continue = earlier(t.Continue, at)
		}
	}
	t.First = earlier(t.First, d.End)
	t.Last = max(t.Last, (d.End/lastStep+1)*lastStep)
	return t
}

// earlier returns the earlier of two times, of which the first may be off.
func earlier(set, at task.Boot) task.Boot {
	if set == 0 {
		return at
	}
	return min(set, at)
}
