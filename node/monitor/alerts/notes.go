package alerts

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

func stuckJob(l *scan) {
	for _, j := range l.live[:min(len(l.live), maxWaiting)] {
		if j.State != task.JobPending || j.Spec.StartWithin > 0 || l.open(waitingRule, aboutJob(j)) { // a job with start_within needs no alert, because it times out
			continue
		}
		isExcused := l.isScheduled(j) && (j.Paused || l.isExcused(j))
		if why := l.why.CannotRun(&j.Spec.Spec); why != "" && !isExcused {
			l.add(problem{subject: aboutJob(j), job: j.ID, lasted: l.Uptime - j.SubmittedUptime, describe: func() (string, string) {
				return j.Spec.Name + ": " + why, fmt.Sprintf("lanjobs show %s --why   Cancel the job: lanjobs cancel %[1]s", j.ID)
			}})
		}
	}
}

func stuckShard(l *scan) {
	l.leased(func(j *fsm.Job, ls *fsm.Lease, sh *fsm.Shard) {
		quiet := sh.Worked(l.Now)
		if frozen := l.Now.Sub(sh.Granted) - quiet; sh.Checkpoint() != nil {
			quiet = min(quiet, l.Now.Sub(sh.Extra.CheckpointAt)-frozen)
		}
		if quiet <= minDelay || l.State.IsFrozen(ls) {
			return
		}
		st := &j.Stages[ls.Ref.Stage]
		longest := task.Millis(0)
		done := 0
		for k := range min(st.Len(), sample) {
			if other := st.At(k); other.State == task.ShardSucceeded && other.Tries > 0 {
				longest, done = max(longest, other.Worked(other.Ended)), done+1
			}
		}
		if done >= 3 && quiet > 5*longest && quiet > longest+minDelay {
			l.add(problem{subject: aboutJob(j), job: j.ID, describe: func() (string, string) {
				shard := fmt.Sprintf("%s/%d", j.Spec.Stages[ls.Ref.Stage].Name, ls.Ref.Shard)
				return fmt.Sprintf("task %s of job %s may be stuck on %s: other tasks took %s at most", why.ShardName(j, ls.Ref.Stage, ls.Ref.Shard), j.Spec.Name,
						l.State.Nodes.Get(ls.Node).Name(), duration.Long(longest.Seconds())),
					fmt.Sprintf("lanjobs logs %s/%s   A job file with stall_timeout stops such attempts.", j.ID, shard)
			}})
		}
	})
}

func stuckCancel(l *scan) {
	l.leased(func(j *fsm.Job, ls *fsm.Lease, _ *fsm.Shard) {
		isExcused := j.WasReplaced() && !l.isAtWork(ls)
		if j.Stops(ls.Ref.Stage) && !isExcused {
			l.add(problem{subject: aboutJob(j), job: j.ID, describe: func() (string, string) {
				name := l.State.Nodes.Get(ls.Node).Name()
				return j.Spec.Name + " was cancelled and still runs on " + name, "Start or wake that machine, or end the process there: lanjobs node show " + name
			}})
		}
	})
}

func stuckDrain(l *scan, n *fsm.Node) {
	if n.Draining && n.DrainUntil <= l.Now && len(l.State.Leases.Of(n.Info.ID)) > 0 {
		l.report(l.machine(n), n.Name()+" is drained, and its tasks do not stop", "Start or wake the machine, or end the processes there: lanjobs node show "+n.Name())
	}
}

func stuckJoin(l *scan) {
	for _, n := range l.State.Nodes.Members() {
		if n.Incarnation == 0 {
			l.report(l.machine(n), n.Name()+" joined the cluster but has never started", "Run on that machine: lanjobs serve   "+askDoctor)
		}
	}
}

func deadShards(l *scan) {
	newer := map[string]bool{}
	for _, j := range l.jobs {
		if dead := j.Dead(); j.State == task.JobPartial && dead > 0 && !j.FailedOnlyByCancel() && !newer[j.Spec.Name] { // a job that failed has its own alert
			l.add(problem{subject: aboutJob(j), job: j.ID, lasted: l.Uptime - j.EndedUptime, changes: l.hasLostSchedule(j), describe: func() (string, string) {
				text := j.Spec.Name + " has " + wording.Count(dead, "failed task")
				if l.hasLostSchedule(j) {
					return text, fmt.Sprintf("lanjobs show %s --dead", j.ID)
				}
				return text, fmt.Sprintf("lanjobs retry %s", j.ID)
			}})
		}
		newer[j.Spec.Name] = true
	}
}

func paused(l *scan) {
	for _, j := range l.live {
		if j.Paused {
			l.add(problem{subject: aboutJob(j), job: j.ID, describe: func() (string, string) { return j.Spec.Name + " is paused", "lanjobs resume " + string(j.ID) }})
		}
	}
	for _, q := range l.State.Queues {
		if q.Paused {
			l.report(task.SubjectQueue+task.Subject(q.Name), "the queue "+q.Name+" is paused", "lanjobs queue resume "+q.Name)
		}
	}
	for _, n := range l.members {
		if n.Draining {
			l.report(l.machine(n), n.Name()+" is drained: it gets no work", "lanjobs node resume "+n.Name())
		}
	}
}

func noChannel(l *scan) {
	if len(l.State.Alerts.Channels) == 0 && len(l.State.Schedules.All()) > 0 {
		l.report("", "nobody gets a message when a scheduled job fails", "lanjobs alerts channel add phone https://ntfy.sh/TOPIC")
	}
}

func channelFailing(l *scan) {
	for _, ch := range l.State.Alerts.Channels {
		if ch.Problem != "" {
			l.report("", "the channel "+ch.Name+" does not accept messages", "lanjobs alerts channel test "+ch.Name)
		}
	}
}

// dropMemory is how long a lost message is listed. A later success does not bring it back.
const dropMemory = 7 * task.Day

func messagesDropped(l *scan) {
	var channels []string
	for _, d := range l.State.Alerts.Drops {
		if l.Uptime-d.At < dropMemory {
			channels = append(channels, d.Channel)
		}
	}
	if len(channels) > 0 {
		slices.Sort(channels)
		l.report("", "messages to "+strings.Join(channels, ", ")+" were dropped", "lanjobs events --kind notify")
	}
}
