package view

import (
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/wakeplan"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

// waking returns the input of the decisions about waking, as this member knows it.
func (v *View) waking() *wakeplan.Waking {
	w := &wakeplan.Waking{View: &plan.View{State: v.State, Now: v.Clock, Uptime: v.UptimeNow(), Self: v.leader, NotLeader: true}, Wall: v.now}
	for _, n := range v.Nodes.Members() {
		if role := v.role(n); role == RoleLeader || role == RoleVoter {
			w.Voters = append(w.Voters, n.Info.ID)
		}
	}
	return w
}

// wakeView describes how a machine is woken, or returns nil if its owner does not allow that.
func (v *View) wakeView(n *fsm.Node) *apitype.WakingView {
	w := &n.Wake
	if !w.Allowed {
		return nil
	}
	out := &apitype.WakingView{NoAlarm: w.NoAlarm, NoPacket: w.NoPacket, Tries: w.Tries, Woken: w.Woken && !v.away(n)}
	var parts []string
	if out.Woken {
		parts = append(parts, "lanjobs woke it, and lets it sleep again when its work is done")
	}
	stands, _ := why.LeftAlone(n, v.now)
	if v.away(n) {
		stands, _ = v.Why().Waking(n, v.now)
	} else if !w.Battery { // the machine's state says the rest
		stands = ""
	}
	if stands != "" {
		parts = append(parts, stands)
	}
	switch at, name, set := v.alarmOf(n); {
	case w.NoAlarm != "":
		parts = append(parts, "sets no alarm: "+w.NoAlarm)
	case !set:
	case v.away(n) && v.now.Sub(at) > wakeplan.AlarmLead:
		parts = append(parts, "did not wake "+v.timeOf(at, name)+" for "+name)
	default:
		out.Alarm, out.Schedule = &at, name
		parts = append(parts, v.wakes(n)+" "+v.timeOf(at, name)+" for "+name)
	}
	switch {
	case stands != "":
	case w.NoPacket != "":
		parts = append(parts, "may not wake for other work: "+w.NoPacket)
	case len(parts) == 0:
		parts = append(parts, "wakes for its work")
	}
	out.Text = strings.Join(parts, "; ")
	return out
}

func (v *View) wakes(n *fsm.Node) string {
	if v.away(n) {
		return "wakes"
	}
	return "if asleep, wakes"
}

// alarmOf returns a machine's alarm. A copy of the ledger that has missed the last runs lacks the newest one, which is then worked out.
func (v *View) alarmOf(n *fsm.Node) (at time.Time, schedule string, set bool) {
	at = n.Wake.Alarm.Time()
	if !v.Leaderless || at.After(v.now) {
		return at, n.Wake.Schedule, n.Wake.Alarm != 0
	}
	at, run, set := wakeplan.AlarmFor(v.waking().RunsFor(n), v.now)
	return at, run.Schedule, set
}

// timeOf returns a text such as "Sun 02:58 CET (in 9h)", in the time zone of a schedule.
func (v *View) timeOf(at time.Time, name string) string {
	zone, layout := time.UTC, "Mon 15:04 MST"
	if s := v.Schedules.Get(name); s != nil {
		if c, err := schedule.Compile(*s.Spec.Schedule, name, time.UnixMilli(s.Created)); err == nil {
			zone = c.Zone()
		}
	}
	if at.Sub(v.now).Abs() > 6*24*time.Hour {
		layout = "2006-01-02 15:04 MST"
	}
	text := at.In(zone).Format(layout)
	if at.After(v.now) {
		text += " (in " + duration.Short(at.Sub(v.now).Seconds()) + ")"
	}
	return text
}

// noteWake adds to a machine's note how it is woken.
func (v *View) noteWake(out *apitype.NodeView, n *fsm.Node) {
	out.Wake = v.wakeView(n)
	if out.Wake == nil {
		return
	}
	add := func(note string) string { return strings.TrimPrefix(note+"; "+out.Wake.Text, "; ") }
	if out.Sleep != nil && out.Sleep.Kind == apitype.SleepEnded { // a machine that sleeps every night need not say so
		out.Note, out.Sleep = "", nil
	}
	out.Note = add(out.Note)
	if out.Sleep != nil {
		out.Sleep.OtherNote = add(out.Sleep.OtherNote)
	}
}

// runWakes says which machines wake for a run, and which are needed and do not.
func (v *View) runWakes(s *fsm.Schedule, due time.Time) (out []apitype.RunWake) {
	if !v.Nodes.UseWake() {
		return nil
	}
	w, wakingVoters := v.waking(), 0
	var sleepless []apitype.RunWake
	for _, n := range v.Nodes.Members() {
		r, votes := apitype.RunWake{Node: n.Info.ID, NodeName: n.Name()}, slices.Contains(w.Voters, n.Info.ID)
		switch {
		case n.Wake.Allowed && (votes || w.WorksOn(n, s, due)):
			r.At, r.Text = v.runWake(n, s, due)
			r.Text = n.Name() + " " + r.Text
			out = append(out, r)
		case votes:
			r.Text = n.Name() + " must be awake, because it votes and lacks --wake auto"
			sleepless = append(sleepless, r)
		}
		if votes && r.At != nil {
			wakingVoters++
		}
	}
	if 2*wakingVoters <= len(w.Voters) {
		out = append(out, sleepless...)
	}
	return out
}

func (v *View) runWake(n *fsm.Node, s *fsm.Schedule, due time.Time) (at *time.Time, text string) {
	if text, _ := why.LeftAlone(n, due); text != "" {
		return nil, text
	}
	alarm, _, set := v.alarmOf(n)
	cause := "it fell asleep before this run was planned"
	alarmIsInTime := set && alarm.After(v.now) && alarm.Before(due)
	switch lead := due.Add(-wakeplan.AlarmLead); {
	case n.Wake.NoAlarm != "":
		cause = n.Wake.NoAlarm
	case !v.away(n) || alarmIsInTime:
		return &lead, "wakes " + v.timeOf(lead, s.Name) + " by its alarm"
	case set && !alarm.After(v.now):
		cause = "its last one did not wake it"
	}
	if trouble, _ := v.Why().Waking(n, due); trouble != "" && !n.Wake.Awaited(v.UptimeNow()) {
		return nil, trouble + ", and has no alarm: " + cause
	}
	at = new(due.Add(-wakeplan.PacketLead))
	return at, "gets Wake-on-LAN " + v.timeOf(*at, s.Name) + " if another machine is awake; it has no alarm: " + cause
}

// sleeping names the voters that lanjobs wakes when the cluster needs a leader. It returns "" if they are too few for a majority.
func (e *voterState) sleeping(s *fsm.State, now time.Time) string {
	w := &wakeplan.Waking{View: &plan.View{State: s}, Wall: now, Voters: e.ids}
	answering := slices.DeleteFunc(slices.Clone(e.ids), func(id task.NodeID) bool {
		return slices.ContainsFunc(e.away, func(m Member) bool { return m.ID == id })
	})
	return wording.FirstFew(task.Map(w.VotersToWake(answering, nil), s.Nodes.NameOf), MaxNamed, " and ")
}

// wakeAdvice replaces voterState.advice if lanjobs wakes the missing voters. Otherwise it returns "".
func (e *voterState) wakeAdvice(s *fsm.State, now time.Time) string {
	names := e.sleeping(s, now)
	if names == "" {
		return ""
	}
	return "lanjobs wakes " + names + " for each change and scheduled run. If that fails, wake " + names + " by hand. " + askDoctor()
}
