package view

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// ClusterView returns the status of the cluster. It leaves the list of jobs empty; RecentJobs provides that.
func (v *View) ClusterView() apitype.ClusterView {
	out := apitype.ClusterView{Name: v.Cluster.Name, ID: v.Cluster.ID, Term: v.Cluster.Term, Index: v.Index, Clock: v.Clock,
		Nodes: []apitype.NodeView{}, Jobs: []apitype.JobView{}, Voters: v.voters.voters, Starting: v.Starting}
	for _, n := range v.Nodes.Members() {
		out.Nodes = append(out.Nodes, v.NodeView(n))
	}
	if v.dependency() == "" {
		out.Survives = max(v.voters.spare(), 0)
	}
	for _, m := range v.members {
		if m.Role != RoleWorker {
			out.Copies++
		}
	}
	out.Health, out.Sentence = v.health(len(out.Nodes), out.Copies)
	absences := v.absences()
	if out.Health == apitype.Healthy && len(absences) > 0 {
		names := task.Map(absences, func(a apitype.Absence) string { return a.NodeName })
		out.Health, out.Sentence = apitype.Degraded, "work is held up on "+wording.FirstFew(names, MaxNamed, ", ")+"; "+out.Sentence
	}
	if names := v.notRejoined(); out.Health != apitype.NoLeader && names != "" {
		out.Health, out.Sentence = apitype.Degraded, "another copy of the cluster was seen on "+names+"; "+out.Sentence
	}
	if faults := v.faultsThatStopAllWork(out.Nodes); faults != "" && out.Health != apitype.NoLeader {
		out.Health, out.Sentence = apitype.Degraded, "no machine can take work ("+faults+"); "+out.Sentence
	}
	if old := v.Nodes.HoldingBack(); old != nil && out.Health != apitype.NoLeader {
		out.Health, out.Sentence = apitype.Degraded, "no work starts at the level of "+old.Name()+"; "+out.Sentence
	}
	if v.leader != "" {
		out.Leader, out.LeaderName = v.leader, v.Nodes.NameOf(v.leader)
	}
	if v.Leaderless {
		out.StaleSeconds = v.Silence.Seconds()
	}
	v.levels(&out)
	out.Notices = slices.Concat(absenceNotices(absences), v.oldMembers(), v.warnings(), v.silentNotice(), v.drainedNotice(out.Nodes), v.missedRuns(),
		v.unfinishedImports(), v.cannotStart(), v.strandedNotice(), v.blockedNotices(out.Nodes), v.onlyVoterNotice())
	for _, a := range v.Alerts.List {
		switch {
		case !a.Open() || !a.Severity.AtLeast(task.SeverityLow):
		case a.AckedBy != "":
			out.KnownAlerts++
		default:
			out.Alerts = append(out.Alerts, Alert(a.Alert))
		}
	}
	out.Notices = append(out.Notices, v.upgradeNotice(out.Alerts)...)
	return out
}

// notRejoined names the machines that stay in the cluster from before a recovery or restore, or returns "".
func (v *View) notRejoined() string {
	var names []string
	for _, a := range v.Alerts.List {
		if a.Open() && a.Rule == alerts.NotRejoined {
			names = append(names, a.Subject.Name())
		}
	}
	return wording.FirstFew(names, MaxNamed, ", ")
}

func absenceNotices(absences []apitype.Absence) []string {
	all := task.Map(absences, func(a apitype.Absence) roster.Sentence {
		return roster.Sentence{Machine: a.NodeName, Text: a.Text + "."}
	})
	return roster.Sentences(all, "Work is also held up on %s.")
}

// faultsThatStopAllWork names the machines that are unstable or have no working disk, if no other machine is ready. Machines that sleep,
// yield or are drained take no work on purpose, so they are no fault.
func (v *View) faultsThatStopAllWork(machines []apitype.NodeView) string {
	var faults []string
	for _, m := range machines {
		switch n := v.Nodes.Get(m.ID); {
		case m.State == apitype.NodeReady && n.Incarnation > 0:
			return ""
		case n.Draining:
		case m.State == apitype.NodeUnstable:
			faults = append(faults, m.Name+" is unstable")
		case m.State == apitype.NodeUnable:
			faults = append(faults, "the disk of "+m.Name+" "+v.diskOf(m.ID).String())
		}
	}
	return wording.FirstFew(faults, MaxNamed, ", ")
}

// health returns the health of the cluster, and a sentence that explains it.
func (v *View) health(machines, copies int) (health, sentence string) {
	e := v.voters
	awake := len(slices.DeleteFunc(v.Nodes.Members(), v.away))
	broken := slices.IndexFunc(v.Alerts.List, func(a *fsm.Alert) bool { return a.Open() && a.Rule == alerts.LedgerBroken })
	switch {
	case v.Starting:
		return apitype.NoLeader, stillStarting
	case v.leader == "" && v.existsTwice:
		return apitype.NoLeader, "the cluster exists twice, and waits for your choice"
	case v.leader == "" && v.out: // a removed machine is not told about elections
		return apitype.NoLeader, "this machine is no longer part of the cluster"
	case v.leader == "":
		return apitype.NoLeader, e.sentence(v.State)
	case broken >= 0:
		return apitype.Degraded, v.Alerts.List[broken].Subject.Name() + " cannot read the cluster's state"
	case v.Cluster.ID == "" || machines <= 1 && e.voters <= 1:
		return apitype.Healthy, "1 voter: this machine only"
	case v.hasOnlyVote():
		return apitype.Healthy, v.onlyVoterSentence(copies)
	case e.voters == 1 && machines == 2 && !slices.ContainsFunc(v.Nodes.Members(), v.blocked):
		return apitype.Healthy, "2 machines, not yet fault tolerant: " + v.Nodes.NameOf(v.leader) + " decides alone until a third one joins"
	case e.voters == 1 && v.fewVoters() != "":
		return apitype.Healthy, v.fewVoters()
	case e.voters == 1 && v.unstarted() != "":
		return apitype.Healthy, fmt.Sprintf("%d machines: 1 voter, not yet fault tolerant: waiting for %s to start", machines, v.unstarted())
	case e.voters == 1 && v.frozenWithoutVote() != "":
		return apitype.Healthy, fmt.Sprintf("%d machines: 1 voter, not yet fault tolerant: a frozen machine gets no vote (%s)", machines, v.frozenWithoutVote())
	case e.voters == 1 && awake < 3:
		return apitype.Healthy, fmt.Sprintf("%d of %d machines are awake: 1 of them votes; %s of the state", awake, machines, wording.Plural(copies, "copy", "copies"))
	case e.voters == 1:
		return apitype.Healthy, fmt.Sprintf("%d machines: 1 voter, not yet fault tolerant: more become voters once they are up to date, or a minute after they have come back", machines)
	case e.waits():
		return apitype.Degraded, e.sentence(v.State)
	case len(e.away) > 0:
		return apitype.Degraded, fmt.Sprintf("%d voters, %s: %s", e.voters, v.awayVoters(), v.tolerance("further failure"))
	case len(e.behind) > 0:
		return apitype.Degraded, fmt.Sprintf("%d voters, %s: %s", e.voters, v.awayVoters(), v.tolerance("failure"))
	case e.voters == 2:
		return apitype.Degraded, "2 voters: survives no failure"
	}
	return apitype.Healthy, fmt.Sprintf("%d voters: %s", e.voters, v.tolerance("failure"))
}

// awayVoters says which voters are silent, which have a disk that cannot store anything, and which are not up to date.
func (v *View) awayVoters() string {
	silent, unable := v.awayNames()
	var parts []string
	if len(silent) > 0 {
		parts = append(parts, wording.FirstFew(silent, MaxNamed, ", ")+" silent")
	}
	if len(unable) > 0 {
		parts = append(parts, wording.FirstFew(unable, MaxNamed, ", ")+" without a working disk")
	}
	if len(v.voters.behind) > 0 {
		parts = append(parts, v.voters.lagging(v.State)+" not up to date")
	}
	return strings.Join(parts, ", ")
}

func (v *View) awayNames() (silent, unable []string) {
	for _, m := range v.voters.away {
		if m.Away == 0 {
			unable = append(unable, m.name(v.State))
		} else {
			silent = append(silent, m.name(v.State))
		}
	}
	return silent, unable
}

func survives(n int, failure string) string {
	if n <= 0 {
		return "survives no " + failure
	}
	return "survives " + wording.Count(n, failure)
}

// StatusEnded is the number of finished jobs in the status.
const StatusEnded = 10

// RecentJobs returns the unfinished jobs and the newest finished ones, the newest first. It leaves out finished execs, or a few looks
// at a task would push all real jobs from the list.
func (v *View) RecentJobs() []apitype.JobView {
	out := []apitype.JobView{}
	left := v.Jobs.Live()
	live := apitype.MaxUnfinished
	ended := StatusEnded
	v.Jobs.NewestFirst(func(j *fsm.Job) bool {
		if j.State.Final() && j.Spec.IsExec() {
			return true
		}
		if j.State.Final() {
			ended--
			if ended >= 0 {
				out = append(out, v.JobView(j))
			}
		} else {
			left--
			live--
			if live >= 0 {
				out = append(out, v.JobView(j))
			}
		}
		return (left > 0 && live > 0) || ended > 0
	})
	return out
}

// levels fills in the cluster's feature level, and the machines whose old version prevents a higher level.
func (v *View) levels(out *apitype.ClusterView) {
	out.Level = v.Nodes.Level()
	highest := out.Level
	for _, n := range v.Nodes.Members() {
		highest = max(highest, n.Info.Level)
	}
	if highest == out.Level {
		return
	}
	var older []string // also the machines that will hold the level back next
	for _, n := range v.Nodes.Members() {
		level, name := max(n.Info.Level, 1), apitype.HeldBack(n.Info.Name, n.Info.Version)
		if n.Incarnation > 0 && level >= out.Level && level < highest {
			older = append(older, name)
		}
		if n.Incarnation > 0 && level == out.Level {
			out.HeldBackBy = append(out.HeldBackBy, name)
		}
	}
	if len(older) == 0 { // the leader is about to raise the level
		return
	}
	slices.Sort(older)
	slices.Sort(out.HeldBackBy)
	out.LevelSentence = fmt.Sprintf("An upgrade is not complete: the cluster works at level %d. Features of level %d need an upgrade of %s. See: %s",
		out.Level, highest, wording.FirstFew(older, roster.Few, ", "), paste.Command("lanjobs help upgrade"))
}

// oldMembers returns a notice for each member that is too old to get work.
func (v *View) oldMembers() []string {
	var all []roster.Sentence
	for _, n := range v.Nodes.Members() {
		if v.Nodes.TooOld(n.Info.Level) && n.Info.ID != v.leader { // a leader that was just upgraded may not have registered yet
			p := task.OldMemberProblem(n.Name(), n.Info.Version)
			all = append(all, roster.Sentence{Machine: n.Name(), Text: p.Detail + " · " + p.Hint})
		}
	}
	notices := roster.Sentences(all, "The version is also too old on %s.")
	if old := v.Nodes.HoldingBack(); old != nil {
		p := task.HeldBackProblem(old.Name(), old.Info.Version)
		notices = append(notices, "The upgrade is not complete: "+p.Detail+" "+p.Hint)
	}
	return notices
}

// DiskNotices returns a notice for each machine whose disk cannot store anything. It skips the member that the client is
// connected to (via), because that member adds its own notice.
func (v *View) DiskNotices(via task.NodeID) []string {
	var all []roster.Sentence
	for _, n := range v.Nodes.Members() {
		if d := v.diskOf(n.Info.ID); d != "" && n.Info.ID != via && !v.Silent(n) {
			text := fmt.Sprintf("The disk of %s %s: it does not vote or run tasks until this is fixed. What to do: %s.", n.Name(), d, d.Fix())
			all = append(all, roster.Sentence{Machine: n.Name(), Text: text})
		}
	}
	return roster.Sentences(all, "The disks of %s do not work either.")
}

// warnings warns that the cluster will stop accepting changes if one more voter fails, or if voters that run on battery go to sleep. After
// that has happened, it says what to do.
func (v *View) warnings() []string {
	e := v.voters
	if v.halted() {
		if advice := e.wakeAdvice(v.State, v.now); advice != "" {
			return []string{advice}
		}
		advice := e.advice(v.State, 0) + v.workAloneAdvice()
		if len(v.Schedules.All()) > 0 {
			return []string{advice, "No schedule can run: " + v.sinceHalt() + "."}
		}
		return []string{advice}
	}
	if e.waits() {
		return []string{"Nothing can be changed until " + e.lagging(v.State) + " has caught up. " + e.advice(v.State, 0)}
	}
	if v.leader == "" || e.voters < 3 || e.lost() {
		return nil
	}
	spare := e.spare()
	if spare == 0 && len(e.behind) > 0 {
		return []string{"If another voter sleeps or fails, nothing can be changed until " + e.lagging(v.State) + " has caught up. Check its network: " + paste.Command("lanjobs doctor --all")}
	}
	if spare == 0 {
		silent, unable := v.awayNames()
		fix := "fix the disk of " + wording.FirstFew(unable, MaxNamed, ", ")
		if len(silent) > 0 {
			fix = "wake " + wording.FirstFew(silent, MaxNamed, ", ")
		}
		return []string{fmt.Sprintf("If one more voter sleeps or fails, nothing can be changed until one is back: %s. %s", fix, askDoctor())}
	}
	var battery []string
	for _, n := range v.Nodes.Members() {
		role := v.role(n)
		votes := role == RoleVoter || role == RoleLeader
		if seen, ok := v.seen(n.Info.ID); ok && seen.Load.Battery && votes && !v.Silent(n) {
			battery = append(battery, n.Name())
		}
	}
	if len(battery) <= spare {
		return nil
	}
	return []string{fmt.Sprintf("%d of %d voters run on battery (%s): if more than %d of them sleep, nothing can be changed until one wakes. Plug them in, or: %s",
		len(battery), e.voters, wording.FirstFew(battery, MaxNamed, ", "), spare, paste.Command("lanjobs node demote NODE"))}
}

// silentNotice names the machines without a vote that have gone silent unannounced, while the cluster survives no loss. The method
// warnings names a silent voter, but that soon loses its vote, and the cluster counts as healthy again.
func (v *View) silentNotice() []string {
	if v.leader == "" || v.voters.spare() != 0 {
		return nil
	}
	var names, needed []string
	for _, n := range v.Nodes.Members() {
		votes := slices.Contains(v.voters.ids, n.Info.ID)
		isLost := n.Incarnation > 0 && v.away(n) && !v.asleep(n) && !v.stopped(n)
		switch {
		case votes && !v.away(n):
			needed = append(needed, n.Name())
		case !votes && isLost && alerts.IsUnreported(v.State, n, v.UptimeNow(), v.now):
			names = append(names, n.Name())
		}
	}
	if len(names) == 0 {
		return nil
	}
	silent := wording.FirstFew(names, MaxNamed, ", ")
	return []string{fmt.Sprintf("No answer from %s. One more loss can stop the work: %s must stay on. Start or wake %[1]s. %[3]s", silent, strings.Join(needed, " and "), askDoctor())}
}

// drainedNotice returns a notice if tasks wait, and every machine that answers is drained.
func (v *View) drainedNotice(machines []apitype.NodeView) []string {
	var drained []string
	for _, m := range machines {
		if m.State == apitype.NodeDraining {
			drained = append(drained, m.Name)
		} else if !m.Away() {
			return nil
		}
	}
	if len(drained) == 0 || v.leader == "" {
		return nil
	}
	waiting := 0
	for _, b := range backlogs(v.State) {
		waiting += b.pending
	}
	if waiting == 0 {
		return nil
	}
	return []string{fmt.Sprintf("No machine takes work, because all that answer are drained, and %s. To give one work again: %s",
		wording.Plural(waiting, "task waits", "tasks wait"), paste.Command("lanjobs node resume %s", drained[0]))}
}

// halted reports whether the cluster has no leader and will not elect one soon: too few voters answer, or the election is stuck.
func (v *View) halted() bool {
	if v.leader != "" || v.out || v.Starting {
		return false
	}
	return v.voters.lost() || v.voters.stuck()
}

func (v *View) sinceHalt() string {
	return "there has been no leader for " + duration.Long(v.voters.silence.Seconds())
}

// missedRuns returns a notice about missed runs of schedules that nobody has acknowledged. A later successful run does not clear the
// notice, because the cause may recur every night.
func (v *View) missedRuns() []string {
	var names, counts []string
	for _, s := range v.Schedules.All() {
		if s.Missed > s.MissedSeen {
			names, counts = append(names, s.Name), append(counts, fmt.Sprintf("%d of %s", s.Missed-s.MissedSeen, s.Name))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Runs did not start when they were due: %s. What ran: %s · hide this: %s",
		wording.FirstFew(counts, MaxNamed, ", "), paste.Command("lanjobs schedule show %s", names[0]), paste.Command("lanjobs schedule ack %s", names[:min(len(names), MaxNamed)]))}
}

// cannotStart returns a notice for each schedule whose #! line names a program that no machine has. The first release ignored that line,
// so an upgrade can stop a schedule that nobody has changed.
func (v *View) cannotStart() (out []string) {
	for _, s := range v.Schedules.All() {
		if program := v.Why().MissingInterpreter(&s.Spec.Spec); program != "" && !s.Paused && len(out) < MaxNamed {
			out = append(out, fmt.Sprintf("No machine can start the schedule %s, because its #! line names %s. Install %[2]s, or add shell: sh to its job file and submit it again.", s.Name, program))
		}
	}
	return out
}
