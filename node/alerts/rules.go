package alerts

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/node/why"
	"lanjobs/task"
)

// rule is one way in which something can go wrong.
type rule struct {
	name     string
	about    string // when it opens an alert, for people
	severity task.Severity
	after    task.Millis // how long the problem must last before there is an alert
	calm     task.Millis // how long it must be over before the alert closes
	find     func(*look)
	chosen   bool // a person has set the severity
}

// NoLeader is the rule about a cluster without a leader. The leader never detects this problem itself; see Leaderless.
const NoLeader = "no_leader"

// rules are all rules. A known cause stands before its consequences, so that it can hide them.
var rules = []rule{
	{NoLeader, "there is no leader, so nothing can be decided; the other machines send this alert", task.SeverityHigh, 5 * task.Minute, 0, func(*look) {}, false},
	{"machines_lost", "several machines fell silent within 5 minutes", task.SeverityHigh, 0, 2 * task.Minute, machinesLost, false},
	{"machine_silent", "a machine that is usually there does not answer; laptops, sleep and drained machines do not count", task.SeverityLow, 10 * task.Minute, 2 * task.Minute, machineSilent, false},
	{"machine_unstable", "a machine crashed several times in a row", task.SeverityHigh, 0, 0, machineUnstable, false},
	{"disk_low", "a machine has less than 1 GiB of free disk, or its disk stores nothing", task.SeverityHigh, 5 * task.Minute, 5 * task.Minute, diskLow, false},
	{"machine_failing", "attempts fail on a machine and then succeed on others", task.SeverityLow, 0, 0, machineFailing, false},
	{"machines_below", "fewer than half of all machines are there, for whatever reason", task.SeverityOff, 10 * task.Minute, 2 * task.Minute, machinesBelow, false},
	{"renewals_slow", "over 1 % of a machine's lease renewals take more than 500 ms", task.SeverityLow, 5 * task.Minute, 5 * task.Minute, renewalsSlow, false},
	{"leader_changed", "the leader was lost 3 times within an hour", task.SeverityLow, excusedWithin, 0, leaderChanged, false},
	{"copies_differ", "a machine's copy of the ledger differs from the leader's", task.SeverityHigh, 0, 0, copiesDiffer, false},
	{"job_failed", "the newest job of a name failed", task.SeverityLow, 0, 0, jobFailed, false},
	{"job_slow", "a job takes 3 times as long as any of its last runs, and 10 minutes more", task.SeverityLow, 0, 0, jobSlow, false},
	{"job_waiting", "a job could run, and no machine takes it", task.SeverityLow, task.Hour, 0, jobWaiting, false},
	{"backlog", "jobs wait in a full queue that has started nothing for 15 minutes", task.SeverityLow, 45 * task.Minute, 0, backlog, false},
	{"failure_rate", "over 20 % of at least 20 attempts in 15 minutes failed", task.SeverityHigh, 5 * task.Minute, 0, failureRate, false},
	{"retries", "over 50 attempts in 15 minutes had to be repeated", task.SeverityLow, 5 * task.Minute, 5 * task.Minute, retries, false},
	{"schedule_missed", "a scheduled run was missed, and no later one has succeeded", task.SeverityHigh, task.Hour, 0, scheduleMissed, false},
	{"schedule_skipped", "scheduled runs are left out since an earlier one is not over", task.SeverityHigh, task.Hour, 0, scheduleSkipped, false},
	{"stuck_job", "no machine of the cluster can run a job", task.SeverityNote, task.Minute, 0, stuckJob, false},
	{"stuck_shard", "a shard takes 5 times as long as the others, and 10 minutes more, without a checkpoint", task.SeverityNote, 0, 0, stuckShard, false},
	{"stuck_cancel", "a cancelled job still runs", task.SeverityNote, 10 * task.Minute, 0, stuckCancel, false},
	{"stuck_drain", "a drained machine still runs tasks after its deadline", task.SeverityNote, 10 * task.Minute, 0, stuckDrain, false},
	{"stuck_join", "a machine was let in and never started", task.SeverityNote, task.Day, 0, stuckJoin, false},
	{"dead_shards", "the newest job of a name ended with shards that failed for good", task.SeverityNote, 3 * task.Day, 0, deadShards, false},
	{"paused", "a job or queue is paused, or a machine is drained", task.SeverityNote, 7 * task.Day, 0, paused, false},
	{"clock_wrong", "the clock of a machine is more than a minute off", task.SeverityNote, 10 * task.Minute, 5 * task.Minute, clockWrong, false},
	{"versions_differ", "machines run different versions of lanjobs", task.SeverityNote, 7 * task.Day, 0, versionsDiffer, false},
	{"no_channel", "there are schedules, and nobody would hear of a failure", task.SeverityNote, task.Day, 0, noChannel, false},
	{"channel_failing", "a channel does not accept messages", task.SeverityNote, 0, 0, channelFailing, false},
}

// Rules returns all rules as they are set now.
func Rules(s *fsm.State) []task.AlertRule {
	out := make([]task.AlertRule, len(rules))
	for i := range rules {
		r, changed := rules[i].set(&s.Alerts)
		out[i] = task.AlertRule{Name: r.name, About: r.about, Severity: r.severity, AfterSeconds: r.after.Duration().Seconds(), Changed: changed}
	}
	return out
}

// set returns the rule as a person has set it.
func (r rule) set(a *fsm.Alerts) (rule, bool) {
	i, changed := slices.BinarySearchFunc(a.Rules, r.name, func(s fsm.RuleSetting, name string) int { return strings.Compare(s.Rule, name) })
	if changed {
		r.chosen = a.Rules[i].Severity != ""
		r.severity, r.after = cmp.Or(a.Rules[i].Severity, r.severity), cmp.Or(a.Rules[i].After, r.after)
	}
	return r, changed
}

// problem is what a rule finds.
type problem struct {
	subject task.Subject
	job     task.JobID  // the text is written once per job, so it may contain values that change
	lasted  task.Millis // how long it has lasted by the ledger; 0 = the ledger does not know
	raise   bool        // raise the severity above the rule's
	known   bool        // it belongs to a larger problem: it opens no alert of its own
	say     func() (text, fix string)
}

// look is one search for problems.
type look struct {
	*plan.View
	Facts
	wall   time.Time
	why    *why.Explainer
	jobs   []*fsm.Job   // a sample: the newest ones
	live   []*fsm.Job   // unfinished ones, newest first
	exists map[key]bool // what the rules before have found
	found  []problem
	lost   map[task.NodeID]bool // machines that machines_lost names
}

// maxFound bounds what one rule finds.
const maxFound = 100

func (l *look) add(p problem) {
	if len(l.found) < maxFound {
		l.found = append(l.found, p)
	}
}

// report adds a problem whose sentences are cheap to make.
func (l *look) report(about task.Subject, text, fix string) {
	l.add(problem{subject: about, say: func() (string, string) { return text, fix }})
}

// open reports whether there is an alert already. Rules with a limit then use a lower one, so that the alert does not come and go.
func (l *look) open(rule string, about task.Subject) bool {
	return l.State.Alerts.Find(rule, about) != nil
}

// Silent implements why.Members.
func (l *look) Silent(n *fsm.Node) bool { return !n.Online }

// Heard implements why.Members. It returns no time, because alert texts are stored and would become stale.
func (l *look) Heard(task.NodeID) (time.Duration, bool) { return 0, false }

// Ago implements why.Members.
func (l *look) Ago(millis int64) time.Duration { return max(l.wall.Sub(time.UnixMilli(millis)), 0) }

// members calls f for each machine that has ever worked here and is still a member.
func (l *look) members(f func(*fsm.Node)) {
	for _, n := range l.State.Nodes.All() {
		if n.Gone == "" && n.Incarnation > 0 {
			f(n)
		}
	}
}
