package worker

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// move is one thing that may happen next. A history may contain only a limited number of moves that are faults.
type move struct {
	name  string
	fault bool
	can   func(w *smallWorld, m *smallMachine) bool
	do    func(w *smallWorld, m *smallMachine)
}

// moves lists all possible steps of the simulation: first global events, then the actions of a running machine, and then what the network
// and the leader do with a machine's messages.
var moves = []move{
	{name: "time passes", can: of(func(w *smallWorld) bool { return true }), do: func(w *smallWorld, _ *smallMachine) { w.tick() }},
	{name: "the leader expires", can: of(func(w *smallWorld) bool { return len(w.lapsed()) > 0 }), do: func(w *smallWorld, _ *smallMachine) {
		w.commit(&fsm.Expire{Fences: w.lapsed()})
	}},
	{name: "another leader", fault: true, can: of(func(w *smallWorld) bool { return true }), do: func(w *smallWorld, _ *smallMachine) { w.newLeader() }},

	{name: "asks for work", can: runs(func(w *smallWorld, m *smallMachine) bool {
		return m.poll == nil && m.leases.link.registered.Load() && !m.leases.link.reregister.Load() && len(m.leases.attempts) == 0
	}), do: func(w *smallWorld, m *smallMachine) {
		m.poll = &smallPoll{incarnation: m.incarnation, sent: w.now(m), holding: m.known()}
	}},
	{name: "takes the work", can: runs(func(w *smallWorld, m *smallMachine) bool { return m.poll != nil && m.poll.reply != nil }), do: (*smallWorld).takeWork},
	{name: "renews", can: runs(func(w *smallWorld, m *smallMachine) bool {
		return m.leases.link.registered.Load() && len(m.requests.due(w.now(m))) > 0
	}), do: (*smallWorld).sendRenewal},
	{name: "hears of its oldest renewal", can: runs(func(w *smallWorld, m *smallMachine) bool { return m.renewed(0) }), do: func(w *smallWorld, m *smallMachine) { w.takeRenewal(m, 0) }},
	{name: "hears of its newest renewal", can: runs(func(w *smallWorld, m *smallMachine) bool { return m.renewed(1) }), do: func(w *smallWorld, m *smallMachine) { w.takeRenewal(m, 1) }},
	{name: "waits no longer for its renewals", fault: true, can: runs(func(w *smallWorld, m *smallMachine) bool {
		return slices.ContainsFunc(m.renewals, func(r *smallRenewal) bool { return !r.detached })
	}), do: func(w *smallWorld, m *smallMachine) {
		for _, r := range m.renewals {
			m.requests.timedOut(r.renewal, w.now(m))
		}
	}},
	{name: "registers", can: runs(func(w *smallWorld, m *smallMachine) bool { return m.register == nil && m.leases.link.mustRegister() }), do: func(w *smallWorld, m *smallMachine) {
		m.register = &smallRegister{command: &fsm.RegisterNode{Info: m.info(), Incarnation: m.incarnation, Held: m.known()}}
	}},
	{name: "hears that it is registered", can: runs(func(w *smallWorld, m *smallMachine) bool { return m.register != nil && m.register.handled }), do: func(w *smallWorld, m *smallMachine) {
		m.carryOut(m.leases.applyRegistration(m.register.command.Held, m.register.reply, w.now(m)), w.now(m))
		m.register = nil
	}},
	{name: "task succeeds", can: runs(func(w *smallWorld, m *smallMachine) bool { return len(m.processes) > 0 }), do: func(w *smallWorld, m *smallMachine) {
		for t := range m.processes {
			m.exit(t, task.Outcome{End: task.EndExited})
		}
	}},
	{name: "task saves a checkpoint", can: runs(func(w *smallWorld, m *smallMachine) bool {
		return w.terms.Auto && w.shard().Checkpoint() == nil && m.processes[w.shard().Fence] != nil
	}), do: func(w *smallWorld, _ *smallMachine) {
		w.commit(&fsm.Checkpoint{Ref: task.ShardRef{Job: "j1"}, Fence: w.shard().Fence, Seq: 1})
	}},
	{name: "freezes", fault: true, can: runs(func(*smallWorld, *smallMachine) bool { return true }), do: func(w *smallWorld, m *smallMachine) { m.frozen = true }},
	{name: "thaws", can: func(w *smallWorld, m *smallMachine) bool { return m != nil && m.frozen }, do: func(w *smallWorld, m *smallMachine) {
		m.frozen = false
		w.enforce(m)
	}},
	{name: "agent crashes", fault: true, can: runs(func(*smallWorld, *smallMachine) bool { return true }), do: func(w *smallWorld, m *smallMachine) { w.crash(m, false) }},
	{name: "crashes as a whole", fault: true, can: runs(func(*smallWorld, *smallMachine) bool { return true }), do: func(w *smallWorld, m *smallMachine) { w.crash(m, true) }},

	{name: "leader answers its poll", can: on(func(w *smallWorld, m *smallMachine) bool { return m.poll != nil && m.poll.reply == nil && w.answers(m) }), do: (*smallWorld).answerPoll},
	{name: "poll is lost", fault: true, can: on(func(w *smallWorld, m *smallMachine) bool { return m.poll != nil }), do: func(w *smallWorld, m *smallMachine) { m.poll = nil }},
	{name: "leader takes its oldest renewal", can: on(func(w *smallWorld, m *smallMachine) bool { return m.unanswered(0) }), do: func(w *smallWorld, m *smallMachine) { w.answerRenewal(m, 0) }},
	{name: "leader takes its newest renewal", can: on(func(w *smallWorld, m *smallMachine) bool { return m.unanswered(1) }), do: func(w *smallWorld, m *smallMachine) { w.answerRenewal(m, 1) }},
	{name: "oldest renewal is lost", fault: true, can: on(func(w *smallWorld, m *smallMachine) bool { return len(m.renewals) > 0 }), do: func(w *smallWorld, m *smallMachine) { w.loseRenewal(m) }},
	{name: "leader takes its registration", can: on(func(w *smallWorld, m *smallMachine) bool { return m.register != nil && !m.register.handled }), do: func(w *smallWorld, m *smallMachine) {
		m.register.reply, m.register.handled = w.commit(m.register.command)[0].Fences, true
	}},
	{name: "registration arrives twice", fault: true, can: on(func(w *smallWorld, m *smallMachine) bool { return m.register != nil && m.register.handled }), do: func(w *smallWorld, m *smallMachine) {
		m.strays = append(m.strays, m.register.command)
	}},
	{name: "a request of its past arrives", can: on(func(w *smallWorld, m *smallMachine) bool { return len(m.strays) > 0 }), do: func(w *smallWorld, m *smallMachine) {
		w.commit(m.strays[0])
		m.strays = m.strays[1:]
	}},
	{name: "leader takes its report", can: on(func(w *smallWorld, m *smallMachine) bool { return len(m.ends) > 0 }), do: func(w *smallWorld, m *smallMachine) { w.takeReport(m, true) }},
	{name: "report arrives, its answer is lost", fault: true, can: on(func(w *smallWorld, m *smallMachine) bool { return len(m.ends) > 0 }), do: func(w *smallWorld, m *smallMachine) { w.takeReport(m, false) }},
}

func of(can func(*smallWorld) bool) func(*smallWorld, *smallMachine) bool {
	return func(w *smallWorld, m *smallMachine) bool { return m == nil && can(w) }
}

func on(can func(*smallWorld, *smallMachine) bool) func(*smallWorld, *smallMachine) bool {
	return func(w *smallWorld, m *smallMachine) bool { return m != nil && can(w, m) }
}

func runs(can func(*smallWorld, *smallMachine) bool) func(*smallWorld, *smallMachine) bool {
	return func(w *smallWorld, m *smallMachine) bool { return m != nil && !m.frozen && can(w, m) }
}

func (m *smallMachine) renewed(i int) bool { return i < len(m.renewals) && m.renewals[i].reply != nil }

func (m *smallMachine) unanswered(i int) bool {
	return i < len(m.renewals) && m.renewals[i].reply == nil
}

func (w *smallWorld) lapsed() []task.Fence {
	return w.ledger.Leases.Lapsed(w.ledger.Clock.Add(min(task.MillisOf(w.led()-w.measured), fsm.MaxElapsed)))
}

// newLeader simulates a leader change. The time since the last Raft entry does not count against leases, and unanswered polls are lost.
func (w *smallWorld) newLeader() {
	w.measured = w.led()
	w.commit(&fsm.Elected{Node: "l2", Term: w.index})
	for _, m := range w.machines {
		if m.poll != nil && m.poll.reply == nil {
			m.poll = nil
		}
	}
}

// answers reports whether the leader has a response for a waiting long poll.
func (w *smallWorld) answers(m *smallMachine) bool {
	return w.ledger.Nodes.Get(m.id).Incarnation != m.poll.incarnation || len(w.ledger.Leases.Of(m.id)) > 0 || w.shard().State == task.ShardPending
}

// answerPoll acts as the leader. It resends the assignments that the node has missed, or grants the shard if it is ready.
func (w *smallWorld) answerPoll(m *smallMachine) {
	reply := &transport.PollReply{Unregistered: w.ledger.Nodes.Get(m.id).Incarnation != m.poll.incarnation}
	m.poll.reply = reply
	if reply.Unregistered {
		return
	}
	for _, l := range w.ledger.Leases.Of(m.id) {
		if !slices.Contains(m.poll.holding, l.Fence) {
			reply.Assignments = append(reply.Assignments, task.Assignment{Job: "j1", Fence: l.Fence, FirstTTL: w.terms.FirstTTL(), MustRenew: true})
		}
	}
	if len(reply.Assignments) > 0 {
		return
	}
	r := w.commit(&fsm.Grant{Node: m.id, Incarnation: m.poll.incarnation, Job: "j1", Shards: []int{0}})[0]
	if r.Err != nil || len(r.Fences) == 0 || r.Fences[0] == 0 {
		m.poll.reply = nil
		return
	}
	t := r.Fences[0]
	if t <= w.lastFence {
		w.fault("token %v after %v", t, w.lastFence)
	}
	w.lastFence = t
	if w.grants++; w.grants == 2 {
		w.limit = w.real + afterwards
	}
	reply.Assignments = []task.Assignment{{Job: "j1", Fence: t, FirstTTL: w.terms.FirstTTL()}}
}

func (w *smallWorld) takeWork(m *smallMachine) {
	p := m.poll
	m.poll = nil
	if p.reply.Unregistered {
		m.leases.link.unregister()
		return
	}
	m.leases.admit(p.reply.Assignments, p.sent, w.now(m), func(t task.Fence) bool {
		return slices.ContainsFunc(m.ends, func(r task.Report) bool { return r.Fence == t })
	})
	w.launch(m)
}

// work lets a machine run its task for some ticks without a fault, and leaves the next renewal due.
func (w *smallWorld) work(m *smallMachine, ticks int) {
	w.takeWork(m)
	for range ticks {
		w.tick()
		m.requests.renewAllNow(w.now(m))
		w.sendRenewal(m)
		w.answerRenewal(m, 0)
		w.takeRenewal(m, 0)
	}
	m.requests.renewAllNow(w.now(m))
}

func (w *smallWorld) sendRenewal(m *smallMachine) {
	f := m.requests.next(w.now(m), func() {})
	f.sent = w.now(m)
	m.renewals = append(m.renewals, &smallRenewal{renewal: f, incarnation: m.incarnation})
}

func (w *smallWorld) answerRenewal(m *smallMachine, i int) {
	r := m.renewals[i]
	r.reply = &transport.RenewReply{}
	res := w.commit(&fsm.Renew{Node: m.id, Incarnation: r.incarnation, Fences: r.fences})[0]
	if res.Err != nil {
		r.reply.Unregistered = true
		return
	}
	for i, ttl := range res.TTLs {
		if ttl == 0 {
			r.reply.Lost = append(r.reply.Lost, r.fences[i])
		} else {
			r.reply.Renewed = append(r.reply.Renewed, transport.Renewal{Fence: r.fences[i], TTL: ttl})
		}
	}
}

func (w *smallWorld) takeRenewal(m *smallMachine, i int) {
	r, now := m.renewals[i], w.now(m)
	m.renewals = slices.Delete(m.renewals, i, i+1)
	moved, stops := m.requests.applyReply(r.renewal, r.reply, now)
	for _, e := range moved {
		for t := range m.processes {
			if t == e.fence {
				m.extend(t, e.deadlines)
			}
		}
	}
	m.carryOut(stops, now)
	w.confirm(m)
}

// loseRenewal drops a renewal request or its response, so that the request times out.
func (w *smallWorld) loseRenewal(m *smallMachine) {
	m.requests.failed(m.renewals[0].renewal, w.now(m))
	m.renewals = m.renewals[1:]
}

// takeReport delivers a machine's oldest report to the leader. It checks that a success is accepted only once and with a valid lease.
func (w *smallWorld) takeReport(m *smallMachine, answered bool) {
	r := m.ends[0]
	held, before := w.ledger.Leases.Get(r.Fence) != nil, w.shard().State
	code := w.commit(&fsm.Report{Node: m.id, Ended: []task.Report{r}})[0].Codes[0]
	after := w.shard().State
	switch {
	case code == "" && !held && after != before:
		w.fault("a report under the ended lease %v changed the shard to %v", r.Fence, after)
	case code == "" && r.Outcome.End == task.EndExited && after == task.ShardSucceeded:
		if w.succeeded != 0 && w.succeeded != r.Fence {
			w.fault("the shard succeeded under %v and under %v", w.succeeded, r.Fence)
		}
		w.succeeded = r.Fence
	}
	if answered {
		m.ends = m.ends[1:]
	}
}
