package clustertest

import (
	"context"
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// people change the members of a cluster: several at once, on any machine, repeating each command until it succeeds. Meanwhile machines
// fail, one at a time. It all happens in one loop, so that no machine disappears while another goroutine uses it.
type people struct {
	c          *cluster
	r          *rand.Rand
	wishes     []*wish
	down       *machine
	back       time.Time
	undo       func()
	lastUptime time.Time
	strikes    int
	granted    int
	joined     int
}

// wish is a command that somebody has typed and repeats until it succeeds.
type wish struct {
	what   string
	node   task.NodeID
	leaves bool // the node leaves the cluster
	do     func(ctx context.Context, leader *node.Core) error
	then   func()
	answer chan error // result of the request in progress, or nil
	next   time.Time
	since  time.Time
}

const (
	tick = 100 * time.Millisecond
	// longestFault is how long a machine is away at most. With two machines there may be no leader meanwhile.
	longestFault = 10 * time.Second
	// electedWithin is the longest time that an election may take.
	electedWithin = 15 * time.Second
	// grantedWithin is the time limit for a membership change, which may wait for an offline machine and for other changes.
	grantedWithin = 2 * time.Minute
)

// live changes members and causes faults for d, and then waits until all commands are done.
func (p *people) live(d time.Duration) {
	p.lastUptime = time.Now()
	for end := time.Now().Add(d); time.Now().Before(end) || len(p.wishes) > 0 || p.undo != nil; synctest.Sleep(tick) {
		p.watch()
		p.switchOff()
		if busy := time.Now().Before(end); busy && p.r.Intn(30) == 0 {
			for range 1 + p.r.Intn(3) {
				p.wish()
			}
		} else if busy && p.undo == nil && p.r.Intn(60) == 0 {
			p.strike()
		}
		if p.undo != nil && time.Now().After(p.back) {
			p.undo()
			p.undo, p.down = nil, nil
		}
		for _, w := range slices.Clone(p.wishes) {
			p.pursue(w)
		}
		if p.c.t.Failed() {
			p.c.t.FailNow()
		}
	}
}

// watch fails the test if there is no leader for longer than one fault and an election take.
func (p *people) watch() {
	if p.c.leader() != nil {
		p.lastUptime = time.Now()
	} else if alone := time.Since(p.lastUptime); alone > longestFault+electedWithin {
		p.c.t.Errorf("no leader for %s", alone)
	}
}

// strike takes one machine away for a while.
func (p *people) strike() {
	p.strikes++
	m := p.c.machines[p.r.Intn(len(p.c.machines))]
	if l := p.c.leader(); l != nil && p.r.Intn(2) == 0 {
		m = l
	}
	p.down, p.back = m, time.Now().Add(time.Duration(1+p.r.Int63n(int64(longestFault))))
	switch p.r.Intn(3) {
	case 0:
		m.crash()
		p.undo = func() { m.start(false) }
	case 1:
		p.undo = m.suspend()
	case 2:
		p.c.net.Isolate(m.id)
		p.undo = func() { p.c.net.Rejoin(m.id) }
	}
}

// wish starts a random membership change, as if a user had asked for it.
func (p *people) wish() {
	leaving := 0
	for _, w := range p.wishes {
		if w.leaves {
			leaving++
		}
	}
	m := p.c.machines[p.r.Intn(len(p.c.machines))]
	w := &wish{node: m.id, since: time.Now()}
	set := func(a fsm.NodeAction) {
		w.what = string(a) + " " + string(m.id)
		w.do = func(ctx context.Context, leader *node.Core) error {
			return commit(ctx, leader, &fsm.SetNode{Node: m.id, Action: a})
		}
	}
	switch k := p.r.Intn(10); {
	case k < 5 && len(p.c.machines)-leaving > 2 && !p.isLeaving(m.id):
		w.leaves = true
		if set(fsm.NodeRemove); k < 2 {
			w.what = "leave " + string(m.id)
			w.do = func(ctx context.Context, _ *node.Core) error { return p.leave(ctx, m) }
		}
	case k < 5:
		p.join()
		return
	case k == 5:
		set(fsm.NodeDemote)
	case k == 6:
		set(fsm.NodePromote)
	case k == 7:
		set(fsm.NodeAuto)
	case k == 8:
		set(fsm.NodeDrain)
	default:
		set(fsm.NodeResume)
	}
	p.wishes = append(p.wishes, w)
}

// resumeAll ends every drain. If all machines that are left stayed drained, no job could finish.
func (p *people) resumeAll() {
	for _, m := range p.c.machines {
		if n, _ := p.c.ledger(m.id); n.Draining {
			p.wishes = append(p.wishes, &wish{node: m.id, since: time.Now(), what: "resume " + string(m.id),
				do: func(ctx context.Context, leader *node.Core) error {
					return commit(ctx, leader, &fsm.SetNode{Node: m.id, Action: fsm.NodeResume})
				}})
		}
	}
	p.live(0)
}

func (p *people) isLeaving(id task.NodeID) bool {
	return slices.ContainsFunc(p.wishes, func(w *wish) bool { return w.leaves && w.node == id })
}

// commit commits a command. A refusal is an error.
func commit(ctx context.Context, leader *node.Core, c fsm.Command) error {
	r, err := leader.Propose(ctx, c)
	if err == nil && r.Err != nil {
		err = r.Err
	}
	return err
}

// leave does what lanjobs leave does on a machine.
func (p *people) leave(ctx context.Context, m *machine) error {
	core := m.core
	if core == nil {
		return task.ErrNoLeader
	}
	if err := core.PrepareLeave(ctx); err != nil {
		return err
	}
	leader := core.Raft.LeaderID()
	if leader == "" {
		return task.ErrNoLeader
	}
	return p.c.net.Caller(m.id).Call(ctx, leader, transport.MethodLeave, &transport.LeaveRequest{}, &transport.Ack{})
}

// join adds a new machine, unless the cluster would then have more than eight.
func (p *people) join() {
	all := len(p.c.machines)
	for _, w := range p.wishes {
		if w.then != nil {
			all++ // count a machine that is still joining
		}
	}
	if all >= 8 {
		return
	}
	p.joined++
	id := task.NodeID(fmt.Sprintf("x%d", p.joined))
	p.wishes = append(p.wishes, &wish{what: "join " + string(id), node: id, since: time.Now(), then: func() { p.c.add(id).start(false) },
		do: func(ctx context.Context, leader *node.Core) error {
			if err := commit(ctx, leader, &fsm.CreateToken{ID: string(id), Hash: []byte(id), TTL: task.Hour, Uses: 9}); err != nil {
				return err
			}
			return commit(ctx, leader, &fsm.AdmitNode{TokenHash: []byte(id), Node: id, Name: string(id)})
		}})
}

// pursue repeats a command until it succeeds.
func (p *people) pursue(w *wish) {
	if w.answer == nil {
		l := p.c.leader()
		if l == nil || time.Now().Before(w.next) {
			return
		}
		core := l.core
		w.answer = make(chan error, 1)
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), 8*time.Second)
			defer cancel()
			w.answer <- w.do(ctx, core)
		}()
		return
	}
	select {
	case err := <-w.answer:
		w.answer, w.next = nil, time.Now().Add(time.Second)
		gone, _ := p.c.ledger(w.node)
		if err == nil || gone.Gone != "" {
			p.granted++
			if w.then != nil {
				w.then()
			}
			p.wishes = slices.DeleteFunc(p.wishes, func(o *wish) bool { return o == w })
		} else if time.Since(w.since) > grantedWithin {
			p.c.t.Errorf("%s is not done after %s: %v", w.what, time.Since(w.since), err)
		}
	default:
	}
}

// switchOff crashes machines that are no members any more.
func (p *people) switchOff() {
	for _, m := range slices.Clone(p.c.machines) {
		if n, _ := p.c.ledger(m.id); n.Gone == "" {
			continue
		}
		if m == p.down {
			p.undo()
			p.undo, p.down = nil, nil
		}
		m.crash()
		p.c.mu.Lock()
		p.c.machines = slices.DeleteFunc(slices.Clone(p.c.machines), func(o *machine) bool { return o == m })
		p.c.mu.Unlock()
	}
}

// agree waits until Raft's configuration has exactly the members of the ledger.
func (p *people) agree() {
	c := p.c
	var servers []raft.Server
	c.until(2*time.Minute, "ledger and configuration agree", func() bool {
		l := c.leader()
		if l == nil {
			return false
		}
		servers = l.core.Raft.Servers()
		members := map[task.NodeID]bool{}
		l.core.Ledger.Read(func(s *fsm.State) {
			for _, n := range s.Nodes.All() {
				if n.Gone == "" {
					members[n.Info.ID] = true
				}
			}
		})
		return len(servers) == len(members) && len(members) == len(c.machines) &&
			!slices.ContainsFunc(servers, func(s raft.Server) bool { return !members[task.NodeID(s.ID)] })
	})
}

// changes counts the changes of Raft's configuration in a machine's log.
func (m *machine) changes() (n int) {
	first, _ := m.log.FirstIndex()
	last, _ := m.log.LastIndex()
	for i := first; i <= last; i++ {
		var e raft.Log
		if m.log.GetLog(i, &e) == nil && e.Type == raft.LogConfiguration {
			n++
		}
	}
	return n
}

// Several people remove, demote, promote and drain members at once, and machines join and leave, while others sleep, crash or are cut off.
// The cluster keeps a leader, loses no job, and changes its voters only as often as needed.
func TestMembersChangeInAnyOrder(t *testing.T) {
	tier.Slow(t)
	for seed := range int64(tier.Seeds(t, 8)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewSource(seed))
			runSeed(t, seed, 3+r.Intn(5), func(*cluster) {}, func(c *cluster) {
				p := &people{c: c, r: r}
				var jobs []task.JobID
				for k := range 4 {
					jobs = append(jobs, c.submit(fmt.Sprintf("j%d", k), stage("a", 2, 10*task.Second)))
					p.live(30 * time.Second)
				}
				p.agree()
				p.resumeAll()
				for _, id := range jobs {
					c.untilDone(id, 5*time.Minute)
				}
				if n, most := c.leader().changes(), 8*(p.granted+p.joined+p.strikes+3); n > most {
					t.Errorf("%d changes of the configuration for %d commands, %d joins and %d faults", n, p.granted, p.joined, p.strikes)
				}
				t.Logf("%d commands, %d joins, %d faults, %d configurations, %d machines left", p.granted, p.joined, p.strikes, c.leader().changes(), len(c.machines))
			})
		})
	}
}
