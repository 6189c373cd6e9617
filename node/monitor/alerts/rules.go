package alerts

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/why"
	"lanjobs/task"
)

// rule detects one kind of problem and says when it becomes an alert.
type rule struct {
	name     string
	about    string // tells users when the alert is raised
	severity task.Severity
	after    task.Millis // how long the problem must last before there is an alert
	calm     task.Millis // how long the problem must be gone before the alert closes
	find     func(*scan)
	chosen   bool // a user has overridden the default severity
}

// NoLeader is the name of the alert rule for a cluster without a leader. Unlike other rules, followers evaluate it; see Leaderless.
const NoLeader = "no_leader"

// LedgerBroken is the name of the alert rule for a member that cannot apply a committed entry.
const LedgerBroken = "ledger_broken"

// rules lists all alert rules in the order of evaluation. A cause comes before its effects, so that it can suppress their alerts.
var rules = []rule{
	{NoLeader, "the cluster has no leader, so no job can start; a remaining machine sends this alert", task.SeverityHigh, 5 * task.Minute, 0, func(*scan) {}, false},
	{LedgerBroken, "a machine cannot read all of the cluster's state, and has stopped taking part", task.SeverityHigh, 0, 2 * task.Minute, eachMember(ledgerBroken), false},
	{NotRejoined, "a machine that was met after a recovery or restore still has the old cluster", task.SeverityHigh, 0, 0, eachMember(machineNotRejoined), false},
	{lostRule, "several machines stopped answering within 5 minutes", task.SeverityHigh, 0, 2 * task.Minute, machinesLost, false},
	{silentRule, "a machine that is usually online does not answer; laptops, sleep and drained machines do not count", task.SeverityLow, 10 * task.Minute, 2 * task.Minute, eachMember(machineSilent), false},
	{"machine_not_waking", "a sleeping machine is needed, and has not woken after 3 tries", task.SeverityLow, 0, 0, eachMember(machineNotWaking), false},
	{"machine_unstable", "a machine crashed several times in a row", task.SeverityHigh, 0, 0, eachMember(machineUnstable), false},
	{"disk_low", "a machine has less than 1 GiB of free disk, or its disk fails", task.SeverityHigh, 5 * task.Minute, 5 * task.Minute, eachMember(diskLow), false},
	{task.RuleLogRepaired, "a machine has repaired damage in its log of the cluster, so its disk may be failing; there are no reminders; ends after 7 days or when acknowledged", task.SeverityLow, 0, 0, logRepaired, false},
	{"machine_failing", "attempts fail on a machine and then succeed on others", task.SeverityLow, 0, 0, eachMember(machineFailing), false},
	{"machines_below", "fewer than half of all machines are online, for whatever reason", task.SeverityOff, 10 * task.Minute, 2 * task.Minute, machinesBelow, false},
	{"voter_behind", "a voter answers, but its copy of the cluster's state is not up to date", task.SeverityLow, task.Minute, 30 * task.Second, eachMember(voterBehind), false},
	{"renewals_slow", "over 1 % of a machine's lease renewals take more than 500 ms", task.SeverityLow, 5 * task.Minute, 5 * task.Minute, eachMember(renewalsSlow), false},
	{"leader_changed", "the leader was lost 3 times within an hour", task.SeverityLow, plannedWithin, 0, leaderChanged, false},
	{"copies_differ", "a machine's copy of the cluster's state differs from that of others", task.SeverityHigh, 0, 0, eachMember(copiesDiffer), false},
	{UpgradeStopped, "a new version of lanjobs has failed on a machine, so lanjobs upgrade has stopped", task.SeverityHigh, 0, 0, upgradeStopped, false},
	{UpgradeStuck, "a machine stopped answering during its turn in lanjobs upgrade, and the others wait for it", task.SeverityHigh, 5 * task.Minute, 0, upgradeStuck, false},
	{failedRule, "a job failed, and the same work has not succeeded since; a failure that lanjobs run has shown does not count", task.SeverityLow, 0, 0, jobFailed, false},
	{cleanupRule, "a cleanup stage has failed or was stopped, and has not succeeded since", task.SeverityHigh, 0, 0, cleanupFailed, false},
	{task.RuleProgramsKilled, "a cleanup or a scheduled run has left programs running, and lanjobs has killed them; there are no reminders; see leave_running", task.SeverityLow, 0, 0, programsKilled, false},
	{task.RuleSuccessInDoubt, "a scheduled run has succeeded, but may have been cut short; there are no reminders; see on_stop", task.SeverityLow, 0, 0, successInDoubt, false},
	{"preparation_restarted", "a machine has restarted between a stage and the cleanup that undoes it", task.SeverityLow, 0, 0, preparationRestarted, false},
	{filesFailedRule, "files of a watched folder have failed, and still have no result", task.SeverityHigh, 0, 0, filesFailed, false},
	{task.RuleFilesInDoubt, "results of a watched folder may not be whole; there are no reminders", task.SeverityLow, 0, 0, filesInDoubt, false},
	{task.RuleFilesWaiting, "a file of a watched folder stays open without a change, or keeps changing for a day; there are no reminders", task.SeverityLow, task.Hour, 0, filesWaiting, false},
	{task.RuleFilesReplaced, "the replaced files of a schedule take more than a tenth of the free space; there are no reminders", task.SeverityLow, 0, 0, filesReplaced, false},
	{slowRule, "a job takes 3 times as long as its slowest recent run, and at least 10 minutes longer; or a scheduled run makes no progress for that time plus a day", task.SeverityLow, 0, 0, jobSlow, false},
	{"work_lost", "a task has lost its work 3 times because its machine was drained, yielded or slept", task.SeverityLow, 0, 0, workLost, false},
	{waitingRule, "a job is ready to run, but no machine starts it; a scheduled run may wait for its turn", task.SeverityLow, task.Hour, 0, jobWaiting, false},
	{"backlog", "jobs wait in a full queue that has started nothing for 15 minutes", task.SeverityLow, 45 * task.Minute, 0, backlog, false},
	{"failure_rate", "over 20 % of at least 20 attempts in 15 minutes failed", task.SeverityHigh, 5 * task.Minute, 0, failureRate, false},
	{"retries", "over 50 attempts in 15 minutes had to be repeated", task.SeverityLow, 5 * task.Minute, 5 * task.Minute, retries, false},
	{missedRule, "a scheduled run was missed, and no later one has succeeded", task.SeverityHigh, task.Hour, 0, scheduleMissed, false},
	{skippedRule, "scheduled runs are skipped, because an earlier run neither ends nor makes progress, or the ledger is full", task.SeverityHigh, 10 * task.Minute, 0, scheduleOverdue, false},
	{otherOverdueRule, "a schedule with overlap: allow or replace does not succeed, although a later run is due", task.SeverityHigh, 10 * task.Minute, 0, scheduleOverdue, false},
	{"machine_missed", "3 runs in a row of a scheduled broadcast have ended without one of its machines; for a laptop, 3 days of runs", task.SeverityHigh, 0, 0, machineMissed, false},
	{"stuck_job", "no machine of the cluster can run a job", task.SeverityNote, task.Minute, 0, stuckJob, false},
	{"stuck_shard", "a task saves no checkpoint and takes 5 times as long as the others, and at least 10 minutes longer", task.SeverityNote, 0, 0, stuckShard, false},
	{"stuck_cancel", "a cancelled job still runs", task.SeverityNote, 10 * task.Minute, 0, stuckCancel, false},
	{"stuck_drain", "a drained machine still runs tasks after its deadline", task.SeverityNote, 10 * task.Minute, 0, eachMember(stuckDrain), false},
	{"stuck_join", "a machine joined the cluster but never started", task.SeverityNote, task.Day, 0, stuckJoin, false},
	{"dead_shards", "the latest job with a given name ended with tasks that failed permanently", task.SeverityNote, 3 * task.Day, 0, deadShards, false},
	{"paused", "a job or queue is paused, or a machine is drained", task.SeverityNote, 7 * task.Day, 0, paused, false},
	{"clock_wrong", "the clock of a machine is more than a minute off", task.SeverityNote, 10 * task.Minute, 5 * task.Minute, eachMember(clockWrong), false},
	{"versions_differ", "machines run different versions of lanjobs", task.SeverityNote, 7 * task.Day, 0, versionsDiffer, false},
	{"no_channel", "there are schedules, but no channel for messages about failures", task.SeverityNote, task.Day, 0, noChannel, false},
	{"channel_failing", "a notification channel does not accept messages", task.SeverityNote, 0, 0, channelFailing, false},
	{"messages_dropped", "a channel has lost messages in the last 7 days, because it was full or down for a day", task.SeverityNote, 0, 0, messagesDropped, false},
}

// Rules returns all alert rules with their current settings.
func Rules(s *fsm.State) []task.AlertRule {
	out := make([]task.AlertRule, len(rules))
	for i := range rules {
		r, changed := rules[i].set(&s.Alerts)
		out[i] = task.AlertRule{Name: r.name, About: r.about, Severity: r.severity, AfterSeconds: r.after.Duration().Seconds(), Changed: changed}
	}
	return out
}

// set returns an alert rule with the user's overrides applied, and reports whether there are any.
func (r rule) set(a *fsm.Alerts) (rule, bool) {
	o := override(r.name, a)
	r.chosen = o.Severity != ""
	r.severity, r.after = cmp.Or(o.Severity, r.severity), cmp.Or(o.After, r.after)
	return r, o.Rule != ""
}

// override returns what a user has set for a rule, or the zero value.
func override(name string, a *fsm.Alerts) fsm.RuleSetting {
	i, found := slices.BinarySearchFunc(a.Rules, name, func(s fsm.RuleSetting, name string) int { return strings.Compare(s.Rule, name) })
	if !found {
		return fsm.RuleSetting{}
	}
	return a.Rules[i]
}

// problem is a finding of an alert rule. It becomes an alert if it lasts long enough.
type problem struct {
	subject  task.Subject
	job      task.JobID  // optional; an open alert keeps its text while it is about the same job
	lasted   task.Millis // how long the problem has lasted, or 0 if the ledger does not say
	raise    bool        // use high severity, unless a user has set the alert rule's severity
	known    bool        // another alert covers this problem, so it opens none of its own
	isNews   bool        // the open alert has reported another problem with this subject
	changes  bool        // the text has no duration, and may change although the job stays the same
	describe func() (text, fix string)
}

// scan holds the input and the findings of one evaluation of all alert rules.
type scan struct {
	*plan.View
	Facts
	wall      time.Time
	why       *why.Explainer
	members   []*fsm.Node // the members that have started at least once
	jobs      []*fsm.Job  // the newest jobs, finished or not
	live      []*fsm.Job  // the unfinished jobs, newest first
	finished  []*fsm.Job  // the finished jobs among the newest maxJobs, newest first
	oldestSeq int         // of the jobs that were looked at
	works     *works
	leases    map[int][]*fsm.Lease       // by the sequence number of their job
	children  map[task.JobID][]*fsm.Job  // the unfinished jobs of each launcher
	health    map[string]*scheduleHealth // by the name of the schedule
	readyRuns int                        // how many scheduled runs that wait for a machine were looked at
	setting   func(name string) rule     // Go refuses a rule that calls the function setting, because that reads the list of rules
	isShared  func() bool                // hasSeveralOwners, computed at most once
	rule      rule                       // the one that is being evaluated
	forgotten map[key]bool               // the alerts that must not be called resolved if they close now
	exists    map[key]bool               // the problems that earlier alert rules have found
	alerted   map[key]bool               // those of them that have an alert, or get one now
	found     []problem
	lost      map[task.NodeID]bool // the machines that the machines_lost alert covers, or waits for
}

// maxFound limits how many new problems one alert rule can report.
const maxFound = 100

func (l *scan) add(p problem) {
	if len(l.found) < maxFound || l.open(l.rule.name, p.subject) {
		l.found = append(l.found, p)
	}
}

// report records a problem that an alert rule has found, with its description and advice.
func (l *scan) report(about task.Subject, text, fix string) {
	l.add(problem{subject: about, describe: func() (string, string) { return text, fix }})
}

// openAlerts returns the open alerts of the rule that is being evaluated.
func (l *scan) openAlerts() (open []*fsm.Alert) {
	for _, al := range l.State.Alerts.List {
		if al.Open() && al.Rule == l.rule.name {
			open = append(open, al)
		}
	}
	return open
}

// keep leaves an alert open as it is, unless the rule has already reported its subject. A rule calls it if it no longer finds a problem,
// but has no sign that the problem has ended. See "resolved means ended" in docs/internals/laws.md.
func (l *scan) keep(al *fsm.Alert) {
	l.add(problem{subject: al.Subject, job: al.Job, raise: al.Severity == task.SeverityHigh, describe: func() (string, string) { return al.Text, al.Fix }})
}

// forget makes an alert close without a message, if no rule reports its problem.
func (l *scan) forget(rule string, about task.Subject) { l.forgotten[key{rule, about}] = true }

// open reports whether an alert is already open. Alert rules use different thresholds for opening and closing, so that alerts do not flap.
func (l *scan) open(rule string, about task.Subject) bool {
	return l.State.Alerts.Find(rule, about) != nil
}

// Silent implements why.Members.
func (l *scan) Silent(n *fsm.Node) bool { return !n.Online }

// Heard implements why.Members. It never says when a machine was last heard from, because that would become stale in a stored alert text.
func (l *scan) Heard(task.NodeID) (time.Duration, bool) { return 0, false }

// Ago implements why.Members.
func (l *scan) Ago(millis int64) time.Duration { return max(l.wall.Sub(time.UnixMilli(millis)), 0) }

// eachMember turns a check of one machine into an alert rule that checks all members.
func eachMember(check func(*scan, *fsm.Node)) func(*scan) {
	return func(l *scan) {
		for _, n := range l.members {
			check(l, n)
		}
	}
}
