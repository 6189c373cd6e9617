package view

import (
	"fmt"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/duration"
)

// NoLeader returns the error for a change while there is no leader: which machines are missing, what keeps running, and what to do.
func (s *Source) NoLeader() *task.Problem {
	st := s.Ledger.Standing()
	if st.Leads || st.Leader != "" && st.Leader != s.Self {
		var name string
		s.Ledger.Read(func(state *fsm.State) { name = NameOf(state, st.LeaderFor(s.Self)) })
		return task.NewProblem(task.ErrNoLeader, name+" leads, but has not answered in time.", "Try again in a few seconds; repeating is safe.")
	}
	e := voters(s.Members(), s.Self, st.Silence)
	var longest task.Millis
	s.Ledger.Read(func(state *fsm.State) {
		e.name(state)
		state.Leases.Each(func(l *fsm.Lease) { longest = max(longest, l.Due.Sub(state.Clock)) })
	})
	return task.NewProblem(task.ErrNoLeader, e.sentence()+".", e.advice(longest))
}

// restartTime is how long the restart of a node may take.
const restartTime = 10 * time.Second

// OnlyVoterOff reports whether the only voter has been away for longer than a restart takes. No election can help then.
func (s *Source) OnlyVoterOff() bool {
	st := s.Ledger.Standing()
	e := voters(s.Members(), s.Self, st.Silence)
	return st.Leader == "" && e.voters == 1 && e.lost() && e.silence >= restartTime
}

// electorate describes the voters as this member sees them.
type electorate struct {
	voters, answering int
	away              []Member
	names             []string      // names of those away, with the reason
	silence           time.Duration // time since this member last knew a leader; its information about the others may be as old
}

// electionTime is how long an election may take. A member that knows no leader for longer may have lost its own network connection.
const electionTime = 5 * time.Second

func voters(members []Member, self task.NodeID, silence time.Duration) *electorate {
	e := &electorate{silence: silence}
	for _, m := range members {
		if m.Role != RoleLeader && m.Role != RoleVoter {
			continue
		}
		e.voters++
		if m.ID != self && silence > 0 && alone(members) { // the only voter leads whenever it runs, so it is away
			m.Away = max(m.Away, silence)
		}
		if m.Away == 0 && m.Disk == "" || m.ID == self {
			e.answering++
		} else {
			e.away = append(e.away, m)
		}
	}
	return e
}

// alone reports whether the cluster has only one voter.
func alone(members []Member) bool {
	n := 0
	for _, m := range members {
		if m.Role == RoleLeader || m.Role == RoleVoter {
			n++
		}
	}
	return n == 1
}

func (e *electorate) name(s *fsm.State) {
	for _, m := range e.away {
		text := string(m.ID)
		n := s.Nodes.Get(m.ID)
		if n != nil {
			text = n.Info.Name
		}
		switch {
		case n != nil && !n.Online && n.Reason == task.ReasonAsleep:
			text += " asleep " + duration.Long(m.Away.Seconds())
		case n != nil && n.Laptop():
			text += " silent " + duration.Long(m.Away.Seconds()) + ", asleep?"
		case m.Away == 0:
			text += ", whose disk " + m.Disk.String()
		default:
			text += " silent " + duration.Long(m.Away.Seconds())
		}
		e.names = append(e.names, text)
	}
}

func (e *electorate) needed() int { return e.voters/2 + 1 }

func (e *electorate) lost() bool { return e.voters > 0 && e.answering < e.needed() }

// electionLong is the duration after which an election must have a problem.
const electionLong = 30 * time.Second

// stuck reports whether enough voters answer but still elect no leader.
func (e *electorate) stuck() bool { return !e.lost() && e.silence >= electionLong }

func (e *electorate) sentence() string {
	switch {
	case e.voters == 0:
		return "no member that can lead answers"
	case e.voters == 1 && e.lost():
		return "the cluster cannot take changes: its only voter does not answer (" + e.names[0] + ")"
	case e.stuck():
		return fmt.Sprintf("nobody has led for %s, although %d of %s answer", duration.Long(e.silence.Seconds()), e.answering, task.Count(e.voters, "voter"))
	case !e.lost():
		if e.silence < electionTime {
			return fmt.Sprintf("nobody leads at the moment, although %d of %s answer: a leader is being chosen", e.answering, task.Count(e.voters, "voter"))
		}
		return fmt.Sprintf("this machine has heard of no leader for %s, when %d of %s answered: its own network may be cut, or a leader is being chosen",
			duration.Long(e.silence.Seconds()), e.answering, task.Count(e.voters, "voter"))
	}
	verb := "answer"
	if e.answering == 1 {
		verb = "answers"
	}
	return fmt.Sprintf("the cluster cannot take changes: %d of %s %s, %d are needed (%s)",
		e.answering, task.Count(e.voters, "voter"), verb, e.needed(), strings.Join(e.names, "; "))
}

func (e *electorate) advice(longest task.Millis) string {
	if e.stuck() {
		return "To find out why they elect no leader, run on each of them: lanjobs doctor. What else helps: lanjobs help lost-quorum"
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
		text += "Wake it, then give the vote to the machine that is on most: lanjobs node promote NODE. Lost for good"
	case len(e.away) == 1:
		text += "Wake it. Lost for good"
	case missing == 1 && len(e.away) == 2:
		text += "Wake one of the two. Both lost for good"
	case missing == 1:
		text += "Wake one of them. All lost for good"
	default:
		text += fmt.Sprintf("Wake %d of them. Lost for good", missing)
	}
	return text + ": lanjobs help lost-quorum, then lanjobs recover"
}
