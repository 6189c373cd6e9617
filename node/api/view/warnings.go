package view

import (
	"fmt"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/duration"
)

// DiskNotices returns a notice for each machine whose disk cannot store anything. It leaves out via, which reports its own disk.
func (v *View) DiskNotices(via task.NodeID) (out []string) {
	Present(v.State, func(n *fsm.Node) {
		if d := v.diskOf(n.Info.ID); d != "" && n.Info.ID != via && !v.Silent(n) {
			out = append(out, fmt.Sprintf("The disk of %s %s: it does not vote or run tasks until this is fixed. What to do: %s.", n.Name(), d, d.Cure()))
		}
	})
	return out
}

// warnings warns that the cluster will stop accepting changes if one more voter fails, or if voters that run on battery go to sleep. After
// that has happened, it says what to do.
func (v *View) warnings() []string {
	e := v.voters
	if v.halted() {
		if len(v.Schedules.All()) > 0 {
			return []string{e.advice(0), "No schedule can run: " + v.sinceHalt() + "."}
		}
		return []string{e.advice(0)}
	}
	if v.leader == "" || e.voters < 3 || e.lost() {
		return nil
	}
	spare := e.answering - e.needed()
	if spare == 0 {
		silent, unable := v.awayNames()
		cure := "fix the disk of " + task.FirstFew(unable, MaxNamed, ", ")
		if len(silent) > 0 {
			cure = "wake " + task.FirstFew(silent, MaxNamed, ", ")
		}
		return []string{fmt.Sprintf("If one more voter sleeps or fails, nothing can be changed until one is back: %s, or see: lanjobs help lost-quorum", cure)}
	}
	var battery []string
	Present(v.State, func(n *fsm.Node) {
		role := v.role(n)
		if seen, ok := v.seen(n.Info.ID); ok && seen.Load.Battery && (role == RoleVoter || role == RoleLeader) && !v.Silent(n) {
			battery = append(battery, n.Name())
		}
	})
	if len(battery) <= spare {
		return nil
	}
	return []string{fmt.Sprintf("%d of %d voters run on battery (%s): if more than %d of them sleep, nothing can be changed until one wakes. Plug them in, or: lanjobs node demote NODE",
		len(battery), e.voters, task.FirstFew(battery, MaxNamed, ", "), spare)}
}

// halted reports whether there is no leader, and no election that is about to find one.
func (v *View) halted() bool {
	return v.leader == "" && !v.out && (v.voters.lost() || v.voters.stuck())
}

func (v *View) sinceHalt() string {
	return "there has been no leader for " + duration.Long(v.voters.silence.Seconds())
}

// missedRuns returns a notice about the missed runs that nobody has acknowledged. A later run that succeeds does not end it: the cluster may
// stand still every night.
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
	return []string{fmt.Sprintf("Runs did not start when they were due: %s. What ran: lanjobs schedule show %s · hide this: lanjobs schedule ack %s",
		task.FirstFew(counts, MaxNamed, ", "), names[0], strings.Join(names[:min(len(names), MaxNamed)], " "))}
}
