//go:build e2e && linux

package chaos

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// strike is a step of the plan while it is played. No other fault has its machines.
type strike struct {
	*chaosRun
	chaostest.Step
	dice    *rand.Rand
	victims []*computer
}

// chaosFaults says how many machines each fault takes, 0 for all, and how it harms and then repairs them. apply gets the first of them, and
// reports whether the harm was done.
var chaosFaults = map[chaostest.Fault]struct {
	machines int
	apply    func(*strike, *computer) bool
}{
	chaostest.KillNode:      {1, func(s *strike, c *computer) bool { return s.kill(c, ofNode) }},
	chaostest.KillLeader:    {1, func(s *strike, c *computer) bool { return s.kill(c, ofNode) }},
	chaostest.KillBoth:      {1, func(s *strike, c *computer) bool { return s.kill(c, ofNode, ofGuard) }},
	chaostest.KillGuard:     {1, func(s *strike, c *computer) bool { return len(c.send(syscall.SIGKILL, ofGuard)) > 0 && s.sleep(s.Hold) }},
	chaostest.FreezeNode:    {1, func(s *strike, c *computer) bool { return s.freeze(c, ofNode) }},
	chaostest.FreezeGuard:   {1, func(s *strike, c *computer) bool { return s.freeze(c, ofGuard) }},
	chaostest.FreezeMachine: {1, (*strike).freezeMachine},
	chaostest.PowerCut:      {1, (*strike).cutPower},
	chaostest.Blackout:      {0, (*strike).cutPower},
	chaostest.Cut:           {1, func(s *strike, c *computer) bool { return s.cut(c, c.Net.Cut) }},
	chaostest.CutIn:         {1, func(s *strike, c *computer) bool { return s.cut(c, c.Net.Deafen) }},
	chaostest.CutOut:        {1, func(s *strike, c *computer) bool { return s.cut(c, c.Net.Mute) }},
	chaostest.CutPair: {2, func(s *strike, c *computer) bool {
		defer c.Net.CutBetween(c.Member, s.victims[1].Member)()
		return s.sleep(noticeCut + s.Hold)
	}},
	chaostest.LargePackets: {1, func(s *strike, c *computer) bool {
		defer c.Net.DropLargePackets(c.Member, 1280)()
		return s.sleep(time.Second + s.Hold)
	}},
	chaostest.OnlyVPN:       {1, (*strike).onlyVPN},
	chaostest.SlowLink:      {1, (*strike).slowLink},
	chaostest.NewAddress:    {1, func(s *strike, c *computer) bool { s.move(c, s.unusedAddress()); return s.sleep(s.Hold) }},
	chaostest.SwapAddresses: {2, (*strike).swapAddresses},
	chaostest.WrongClock:    {1, (*strike).setClock},
	chaostest.FullDisk:      {1, (*strike).fullDisk},
	chaostest.HangingDisk:   {1, func(s *strike, c *computer) bool { defer c.Hang()(); return s.hold() }},
	chaostest.DamagedLog:    {0, (*strike).damageLog},
	chaostest.Drain:         {1, func(s *strike, c *computer) bool { return s.withdraw(c, "drain", apitype.DrainBody{}) }},
	chaostest.Yield:         {1, (*strike).yield},
	chaostest.SwapVotes:     {2, (*strike).swapVotes},
	chaostest.Replace:       {1, (*strike).replace},
	chaostest.Restart:       {1, (*strike).restartFromRelease},
}

// playFaults plays steps in order, two at a time, while more returns true. Afterwards all clocks are right.
func (r *chaosRun) playFaults(steps []chaostest.Step, more func() bool) {
	queue := make(chan chaostest.Step, len(steps))
	for _, s := range steps {
		queue <- s
	}
	close(queue)
	var lanes sync.WaitGroup
	for range 2 {
		lanes.Go(func() {
			for step := range queue {
				if r.over.Err() != nil || !more() {
					return
				}
				r.await(func() string { return r.strike(step) })
			}
		})
	}
	lanes.Wait()
	for _, c := range r.computers {
		c.setClock(0)
	}
}

// strike tries to play a step, and returns why it could not.
func (r *chaosRun) strike(step chaostest.Step) (missing string) {
	s := &strike{chaosRun: r, Step: step, dice: rand.New(rand.NewPCG(step.Seed, 0))}
	if !s.take() {
		return "no machine fits the fault " + string(s.Fault)
	}
	defer s.release()
	if s.Burst {
		s.beginBurst()
	}
	for _, c := range s.victims {
		r.revive(c)
		r.say(chaostest.Begins, c.Name, s.Fault)
	}
	if !chaosFaults[s.Fault].apply(s, s.victims[0]) {
		return "the fault " + string(s.Fault) + " finds nothing to hit"
	}
	r.say(chaostest.Applied, s.victims[0].Name, s.Fault)
	r.sleep(s.Hold / 2) // so that the next fault does not always find the machine in its recovery
	for _, c := range s.victims {
		r.revive(c)
	}
	return ""
}

// beginBurst submits a job of very short shards, and gives it the time to get up to speed.
func (s *strike) beginBurst() {
	from := s.Ledger.Mark()
	s.submit(chaostest.Burst, s.dice)
	s.within(3*time.Second, func() bool {
		return len(slices.DeleteFunc(s.lines(from), func(l chaostest.Line) bool { return l.Work != chaostest.Burst || l.Verb != chaostest.Starts })) > burstShards/5
	})
}

// take waits for machines that fit the step, and takes them.
func (s *strike) take() bool {
	s.choosing.Lock()
	defer s.choosing.Unlock()
	count := chaosFaults[s.Fault].machines
	if count == 0 {
		count = len(s.computers)
	}
	order := s.dice.Perm(len(s.computers))
	choose := func(wanted func(*computer) bool) func() bool {
		return func() bool {
			free := s.free()
			slices.SortFunc(free, func(a, b *computer) int {
				return order[slices.Index(s.computers, a)] - order[slices.Index(s.computers, b)]
			})
			first := slices.IndexFunc(free, func(c *computer) bool { return s.fits(c) && wanted(c) })
			if first < 0 || len(free) < count {
				return false
			}
			free[0], free[first] = free[first], free[0]
			s.victims = free[:count]
			return true
		}
	}
	if !s.within(time.Second, choose(s.prefers)) && !s.within(harness.Patience, choose(func(*computer) bool { return true })) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.victims {
		s.taken[c] = true
	}
	return true
}

func (s *strike) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.victims {
		delete(s.taken, c)
	}
}

// fits reports whether the fault can hit a machine.
func (s *strike) fits(c *computer) bool {
	switch s.Fault {
	case chaostest.KillLeader:
		return s.leads(c)
	case chaostest.KillGuard, chaostest.KillBoth, chaostest.FreezeGuard:
		return len(c.processes(ofTask)) > 0
	case chaostest.Replace:
		return c == s.computers[s.plan.Replaced]
	case chaostest.Restart:
		return c.Exe == s.programs.release
	}
	return true
}

func (s *strike) prefers(c *computer) bool {
	if s.Leader {
		return s.leads(c)
	}
	return slices.ContainsFunc(c.processes(ofTask), func(p harness.Process) bool { return p.Words[0] == "sleep" }) // a shard with checkpoints
}

func (s *strike) leads(c *computer) bool {
	return s.latest().LeaderName == c.Name && s.statusAt(c).LeaderName == c.Name
}

// hold lets a fault last. A long one waits until a shard of the machine has moved, but not for ever: the
// other fault may keep the cluster from deciding.
func (s *strike) hold() bool {
	if c := s.victims[0]; s.Long && len(s.victims) == 1 {
		now := s.Ledger.Mark()
		before := slices.DeleteFunc(s.lines(0)[:now], func(l chaostest.Line) bool {
			return l.Machine != c.Name || l.Verb != chaostest.Acts || l.Work == chaostest.Burst || time.Since(l.At) > 2*time.Second
		})
		s.within(longestChaosLease+3*time.Second, func() bool {
			return len(before) == 0 || slices.ContainsFunc(s.lines(now), func(l chaostest.Line) bool {
				return l.Verb == chaostest.Starts && l.Machine != c.Name &&
					slices.ContainsFunc(before, func(b chaostest.Line) bool { return b.Job == l.Job && b.Stage == l.Stage && b.Shard == l.Shard })
			})
		})
	}
	return s.sleep(s.Hold)
}

// stop ends the node, and waits until its last thread has gone.
func (s *strike) stop(c *computer, sig syscall.Signal, roles ...processRole) (hit bool) {
	pids := c.send(sig, roles...)
	return len(pids) > 0 && s.await(func() string {
		if sig == syscall.SIGKILL {
			pids = append(pids, c.send(sig, ofNode)...) // a launcher may just have started another
		}
		if left := slices.DeleteFunc(c.processes(), func(p harness.Process) bool { return !slices.Contains(pids, p.PID) }); len(left) > 0 || !c.Ended() {
			return fmt.Sprintf("%s still runs after the signal %q: %v", c.Name, sig, left)
		}
		return ""
	})
}

func (s *strike) kill(c *computer, roles ...processRole) bool {
	if !s.stop(c, syscall.SIGKILL, roles...) || !s.hold() {
		return false
	}
	c.Restart()
	return true
}

func (s *strike) restartFromRelease(c *computer) bool {
	if !s.stop(c, harness.AnyOf(s.dice, syscall.SIGTERM, syscall.SIGKILL), ofNode) {
		return false
	}
	c.Exe = s.programs.today
	c.Restart()
	return s.sleep(s.Hold / 2)
}

func (s *strike) freeze(c *computer, role processRole) bool {
	pids := c.send(syscall.SIGSTOP, role)
	defer s.Signal(syscall.SIGCONT, pids...)
	return len(pids) > 0 && s.hold()
}

func (s *strike) freezeMachine(c *computer) bool {
	c.Suspend()
	defer c.Wake()
	defer s.say(chaostest.Thaws, c.Name, s.Fault)
	return s.hold()
}

func (s *strike) cutPower(*computer) bool {
	for _, c := range s.victims {
		c.LosePower()
	}
	for _, c := range s.victims {
		c.LoseUnsynced()
	}
	if !s.hold() {
		return false
	}
	for _, c := range s.victims {
		c.Boot(harness.AnyOf(s.dice, 5*time.Second, time.Hour, 25_000*time.Hour))
		c.Restart()
	}
	return true
}

// fullDisk fills the disk of a node that has finished its start. An earlier fault may just have restarted it, and a node rightly refuses to
// start on a full disk.
func (s *strike) fullDisk(c *computer) bool {
	started := s.await(func() string {
		s.revive(c)
		if status, body := c.Send(s.over, harness.Request{Method: "GET", Path: "process"}, 10*time.Second); status != http.StatusOK {
			return fmt.Sprintf("%s has not started: %d %s", c.Name, status, body)
		}
		return ""
	})
	if !started {
		return false
	}
	defer c.fill()()
	return s.sleep(2*time.Second) && s.hold()
}

func (s *strike) cut(c *computer, filter func(*harness.Member)) bool {
	filter(c.Member)
	defer c.Net.Heal(c.Member)
	return s.hold()
}

func (s *strike) unusedAddress() netip.Addr {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.victims[0].Net
	w.Hosts++
	return w.Addr(w.Hosts)
}

func (s *strike) move(c *computer, to netip.Addr) {
	c.Net.Move(c.Member, to)
	s.mu.Lock()
	defer s.mu.Unlock()
	c.addr = to
}

func (s *strike) swapAddresses(a *computer) bool {
	b := s.victims[1]
	ofA, ofB := a.addr, b.addr
	s.move(a, s.unusedAddress())
	s.move(b, ofA)
	s.move(a, ofB)
	return s.sleep(s.Hold)
}

func (s *strike) setClock(c *computer) bool {
	const day = 24 * time.Hour
	c.setClock(harness.AnyOf(s.dice, 30*time.Second, time.Hour, 3*day, 40*365*day) * harness.AnyOf[time.Duration](s.dice, 1, -1))
	return s.within(harness.Patience, c.readWrongClock)
}

// withdraw takes a machine out of work for a while.
func (s *strike) withdraw(c *computer, how string, body any) bool {
	return s.request("POST", "nodes/"+c.Name+"/"+how, body, nil) && s.sleep(time.Second+s.Hold) && s.request("POST", "nodes/"+c.Name+"/resume", nil, nil)
}

func (s *strike) yield(c *computer) bool {
	return s.withdraw(c, "yield", apitype.YieldBody{ForSeconds: new(time.Hour.Seconds())})
}

func (s *strike) swapVotes(a *computer) bool {
	role := func(c *computer, role string) bool {
		return s.request("POST", "nodes/"+c.Name+"/role", apitype.RoleBody{Role: role}, nil)
	}
	b := s.victims[1]
	return role(b, "voter") && role(a, "worker") && s.sleep(time.Second+s.Hold) && role(a, "auto") && role(b, "auto")
}

func (s *strike) replace(c *computer) bool {
	var old apitype.NodeView
	if !s.request("GET", "nodes/"+c.Name, nil, &old) || !s.request("DELETE", "nodes/"+string(old.ID), nil, nil) || !s.sleep(s.Hold) {
		return false
	}
	s.stop(c, syscall.SIGTERM, ofNode) // unless it has heard of its removal, and has ended
	return s.join(c, old.ID)
}

// upgradeBeside runs lanjobs upgrade, and plays steps from the first machine's restart on. A fault during a machine's trial rightly stops the
// upgrade, so the command is repeated.
func (r *chaosRun) upgradeBeside(steps []chaostest.Step) {
	upgrade := func() (missing string) {
		_, said, _ := r.CLI(r.door().Member, "", "upgrade", r.programs.next, "--healthy-for", "1s")
		var v apitype.UpgradeView
		if r.request("GET", "upgrade", nil, &v); v.State == task.UpgradeDone &&
			!slices.ContainsFunc(v.Machines, func(m apitype.UpgradeMachineView) bool { return m.Version != nextChaosVersion }) {
			return ""
		}
		return fmt.Sprintf("the upgrade is %+v, and the command says: %s", v, said)
	}
	r.say(chaostest.Begins, "all", chaostest.Upgrade)
	var faults sync.WaitGroup
	var played atomic.Bool
	faults.Go(func() {
		defer played.Store(true)
		r.await(func() string {
			var v apitype.UpgradeView
			r.request("GET", "upgrade", nil, &v)
			if !slices.ContainsFunc(v.Machines, func(m apitype.UpgradeMachineView) bool {
				return m.Step == task.StepTrial || m.Version == nextChaosVersion
			}) {
				return fmt.Sprintf("no machine tries the next program: %+v", v)
			}
			return ""
		})
		r.playFaults(steps, func() bool { return true })
	})
	done := false
	for !done && !played.Load() && r.sleep(time.Second) {
		done = upgrade() == ""
	}
	faults.Wait()
	if done || r.await(upgrade) {
		r.say(chaostest.Applied, "all", chaostest.Upgrade)
	}
}
