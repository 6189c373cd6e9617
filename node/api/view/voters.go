package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

const stillStarting = "the node is still starting"

// StillStarting returns the error for a request that must wait until the only voter has registered.
func StillStarting() *task.Problem {
	return task.NewProblem(task.ErrNoLeader, stillStarting+".", "Try again in a few seconds. To check the machine: "+paste.Command("lanjobs doctor"))
}

// NoLeader returns the error for a request that needs a leader while there is none. The error says which machines are missing, how long
// tasks keep running, and what to do.
func (s *Source) NoLeader() (p *task.Problem) {
	st := s.Ledger.Standing()
	if st.Starting {
		return StillStarting()
	}
	members := s.Members()
	e, now := voters(members, s.Self, st.Silence), s.Clock.Wall()
	s.Ledger.Read(func(state *fsm.State) {
		knowsLeader := st.Leads || st.Leader != "" && st.Leader != s.Self
		if !e.waits() && knowsLeader {
			p = task.NewProblem(task.ErrNoLeader, state.Nodes.NameOf(st.LeaderFor(s.Self))+" is the leader, but has not answered in time.", "Try again in a few seconds; repeating is safe.")
			return
		}
		var longest task.Millis
		state.Leases.Each(func(l *fsm.Lease) { longest = max(longest, l.Due.Sub(state.Clock)) })
		p = task.NewProblem(task.ErrNoLeader, e.sentence(state)+".", cmp.Or(e.wakeAdvice(state, now), e.advice(state, longest)))
	})
	for _, m := range members {
		if m.VPNAdvice != "" {
			p.Hint += " · " + m.VPNAdvice
		}
	}
	return p
}

// restartTime is how long the restart of a node may take.
const restartTime = 10 * time.Second

// OnlyVoterOff reports whether the only voter has been away for longer than a restart takes. No election can help then.
func (s *Source) OnlyVoterOff() bool {
	st := s.Ledger.Standing()
	e := voters(s.Members(), s.Self, st.Silence)
	return st.Leader == "" && e.voters == 1 && e.lost() && e.silence >= restartTime
}

// WaitsForVoter reports whether this member has been elected, and can commit nothing until a voter has caught up.
func (s *Source) WaitsForVoter() bool { return voters(s.Members(), s.Self, 0).waits() }

// voterState describes the voters as this member sees them.
type voterState struct {
	voters, answering int
	ids               []task.NodeID // of all voters
	away              []Member
	behind            []Member      // they answer, but are not up to date
	silence           time.Duration // time since this member last knew a leader
}

// electionTime is how long an election may take. A member that knows no leader for longer may have lost its own network connection.
const electionTime = 5 * time.Second

func voters(members []Member, self task.NodeID, silence time.Duration) *voterState {
	members = slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return m.Role != RoleLeader && m.Role != RoleVoter })
	e := &voterState{voters: len(members), silence: silence}
	for _, m := range members {
		e.ids = append(e.ids, m.ID)
		if e.voters == 1 { // a sole voter leads whenever it runs, so it has been away since the leader was lost
			m.Away = max(m.Away, silence)
		}
		if m.Away == 0 && m.Disk == "" || m.ID == self {
			e.answering++
			if m.Behind > 0 {
				e.behind = append(e.behind, m)
			}
		} else {
			e.away = append(e.away, m)
		}
	}
	return e
}

// missing names the voters that are away, each with the reason.
func (e *voterState) missing(s *fsm.State) string {
	var texts []string
	for _, m := range e.away {
		reason := " silent " + duration.Long(m.Away.Seconds())
		switch n := s.Nodes.Get(m.ID); {
		case n != nil && n.Asleep():
			reason = " asleep " + duration.Long(m.Away.Seconds())
		case n != nil && n.Stopped():
			reason = " was stopped"
		case n != nil && n.Laptop():
			reason += ", asleep?"
		case m.Away == 0:
			reason = ", whose disk " + m.Disk.String()
		}
		texts = append(texts, m.name(s)+reason)
	}
	return strings.Join(texts, "; ")
}

// awayFor returns how long a voter has been away. It returns 0 for any other machine.
func (e *voterState) awayFor(id task.NodeID) time.Duration {
	for _, m := range e.away {
		if m.ID == id {
			return m.Away
		}
	}
	return 0
}

func (e *voterState) needed() int { return e.voters/2 + 1 }

// spare returns how many voters may fail before changes have to wait. It is negative if they wait already.
func (e *voterState) spare() int { return e.answering - len(e.behind) - e.needed() }

// waits reports whether enough voters answer, but too few of them are up to date.
func (e *voterState) waits() bool { return !e.lost() && len(e.behind) > 0 && e.spare() < 0 }

// lagging names the voters that are not up to date.
func (e *voterState) lagging(s *fsm.State) string {
	return wording.FirstFew(task.Map(e.behind, func(m Member) string { return m.name(s) }), MaxNamed, ", ")
}

// entriesBehind says how much a member that is not up to date lacks.
func entriesBehind(m Member) string { return wording.Plural(int(m.Behind), "log entry", "log entries") }

func (e *voterState) lost() bool { return e.voters > 0 && e.answering < e.needed() }

// electionLong is how long an election may last before it is reported as stuck.
const electionLong = 30 * time.Second

// stuck reports whether enough voters answer but still elect no leader.
func (e *voterState) stuck() bool { return !e.lost() && e.silence >= electionLong }

// sentence explains why there is no leader.
func (e *voterState) sentence(s *fsm.State) string {
	switch {
	case e.voters == 0:
		return "this machine cannot reach a leader"
	case e.voters == 1 && e.lost():
		return "the cluster cannot take changes: its only voter does not answer (" + e.missing(s) + ")"
	case e.waits():
		texts := task.Map(e.behind, func(m Member) string { return m.name(s) + " lacks " + entriesBehind(m) })
		return "changes wait until a majority of the voters is up to date (" + strings.Join(texts, "; ") + ")"
	case e.stuck():
		return fmt.Sprintf("there has been no leader for %s, although %d of %s answer", duration.Long(e.silence.Seconds()), e.answering, wording.Count(e.voters, "voter"))
	case !e.lost():
		if e.silence < electionTime {
			return "there is no leader at the moment: a leader is being chosen" // it is too early to know which voters answer
		}
		return fmt.Sprintf("this machine has heard of no leader for %s (before that, %d of %s answered): its own network may be down, or a leader is being chosen",
			duration.Long(e.silence.Seconds()), e.answering, wording.Count(e.voters, "voter"))
	}
	verb := "answer"
	if e.answering == 1 {
		verb = "answers"
	}
	return fmt.Sprintf("the cluster cannot take changes: %d of %s %s, %d are needed (%s)",
		e.answering, wording.Count(e.voters, "voter"), verb, e.needed(), e.missing(s))
}

func (e *voterState) advice(s *fsm.State, longest task.Millis) string {
	if e.voters == 0 {
		return "Try again in a few seconds, or run " + paste.Command("lanjobs status") + " on a voter to see why."
	}
	if e.waits() {
		return "That takes as long as the network needs. It is quicker with a cable, or if a missing voter comes back."
	}
	if e.stuck() {
		return "To find out why they elect no leader, run on each of them: " + paste.Command("lanjobs doctor")
	}
	if !e.lost() {
		return "Try again in a few seconds."
	}
	text := ""
	if longest > 0 {
		text = "Running tasks go on until their leases end (longest: " + duration.Long(longest.Seconds()) + "). "
	}
	switch missing := e.needed() - e.answering; {
	case e.voters == 1:
		text += "Wake " + e.away[0].name(s) + ", or start lanjobs there."
	case len(e.away) == 1:
		text += "Wake the missing voter."
	case missing == 1 && len(e.away) == 2:
		text += "Wake one of the two missing voters."
	case missing == 1:
		text += "Wake one of the missing voters."
	default:
		text += fmt.Sprintf("Wake %d of the missing voters.", missing)
	}
	return text + " " + askDoctor()
}

// askDoctor ends the advice about machines that do not answer. A view tests nothing, so it cannot know whether they are gone.
func askDoctor() string {
	return "If that does not help, run on a member: " + paste.Command("lanjobs doctor")
}
