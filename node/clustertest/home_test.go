package clustertest

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// This file has a home, and what can happen in it. reach_test.go says what its machines must then achieve.

// home is a classroom with routers and firewalls, whose machines come and go. Handshakes cost no virtual time.
type home struct {
	*classroom
	residents []*resident
	hosts     map[subnet]int // how many addresses each subnet has given out
	began     time.Time
	lastEvent time.Time
}

// subnet is the third byte of the addresses in a part of the home.
type subnet byte

const (
	mainNetwork  subnet = iota
	secondRouter        // with NAT
	guestNetwork        // without NAT
)

func (s subnet) String() string {
	if s == hotel {
		return "in a hotel"
	}
	return [...]string{"on the main network", "behind the second router", "on the guest network"}[s]
}

func (s subnet) address(host int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 0, byte(s), byte(host)})
}

// setup describes a machine when it joins.
type setup struct {
	subnet      subnet
	firewall    memnet.Firewall
	worker, mac bool
	vpn         bool // it has an address in the mesh VPN
}

// activity is what a machine does.
type activity string

const (
	isAwake          activity = "awake"
	sleepsWithNotice activity = "asleep"
	sleepsSilently   activity = "asleep without notice"
	isOff            activity = "off"
)

// resident is a computer in a home.
type resident struct {
	*computer
	home      *home
	name      string
	subnet    subnet
	activity  activity
	unplugged bool
	endSleep  func()
	wakings   wakings       // of a Mac
	voters    []task.NodeID // what it took for the voters when it was switched off

	history
}

// inHome calls play with a home that has one machine. If the test fails, it prints what has happened and what each machine knows.
func inHome(t *testing.T, seed int64, founder setup, play func(h *home, founder *resident)) {
	d := newDiary(t, seed)
	synctest.Test(t, func(t *testing.T) {
		h := &home{classroom: newClassroom(t, d), hosts: map[subnet]int{}, began: time.Now()}
		defer h.close()
		defer h.closeDiary()
		h.costs(0)
		h.net.AddNAT(netip.PrefixFrom(secondRouter.address(0), 24), mainNetwork.address(254))
		h.net.AddRouter(netip.PrefixFrom(guestNetwork.address(0), 24))
		first := h.newResident(founder)
		h.event("%s founds the cluster: %s", first, first.kind())
		first.startNode(true)
		h.untilFounded()
		h.mustBeOneCluster()
		play(h, first)
	})
}

func (h *home) close() {
	if h.diary.hasFailed() {
		h.t.Log(h.report())
	}
	for _, r := range h.residents {
		if r.endSleep != nil {
			h.net.BlackHole(r.id)
			r.endSleep()
		}
	}
	h.classroom.close()
}

// event records a change, from which the time limits count.
func (h *home) event(format string, values ...any) {
	h.diary.note(format, values...)
	h.lastEvent = time.Now()
	for _, r := range h.residents {
		r.noteEvent()
	}
}

func (h *home) where(match func(*resident) bool) []*resident {
	return slices.DeleteFunc(slices.Clone(h.residents), func(r *resident) bool { return !match(r) })
}

func (h *home) newResident(s setup) *resident {
	r := &resident{computer: h.newComputer(), home: h, name: fmt.Sprint("m", len(h.residents)+1), activity: isAwake, history: newHistory()}
	r.isWorker, r.isMac = s.worker, s.mac
	r.takeAddress(s.subnet)
	r.host.SetFirewall(s.firewall)
	if s.vpn {
		r.tunnel = newTunnel(h.net, r.id, len(h.residents)+1)
	}
	h.residents = append(h.residents, r)
	return r
}

func (r *resident) takeAddress(in subnet) {
	const firstHost = 100 // above the addresses that a classroom gives out
	r.home.hosts[in]++
	r.subnet = in
	r.host.Move(netip.AddrPortFrom(in.address(firstHost+r.home.hosts[in]), transport.DefaultPort).String())
}

// join adds a machine through a member that it can dial and that has a leader. As with `lanjobs join`, it learns what that member knows.
func (h *home) join(through *resident, s setup) *resident {
	r := h.newResident(s)
	h.admit(r.machine)
	for _, id := range through.net.Others() {
		r.store.peers[id], _ = through.net.Book.Peer(id)
	}
	r.store.peers[through.id] = through.entry()
	for _, peer := range r.store.peers {
		r.seeds = append(r.seeds, peer.Addrs...)
	}
	through.net.Book.Update(r.id, r.entry())
	r.knows = maps.Clone(through.knows)
	r.learnAddress(through)
	through.learnAddress(r)
	h.event("%s joins through %s: %s", r, through, r.kind())
	r.startNode(false)
	return r
}

func (r *resident) startNode(founds bool) {
	r.start(founds)
	r.runner.cancel() // a home runs no tasks, and the ticks of their guard would take much of the test's time
	r.noteStart()
}

func (r *resident) String() string { return r.name }

func (r *resident) kind() string {
	words := []string{fmt.Sprintf("%s %s with %s", r.ip(), r.subnet, r.host.Firewall())}
	if r.isWorker {
		words = append(words, "--worker")
	}
	if r.isMac {
		words = append(words, "a Mac")
	}
	return strings.Join(words, ", ")
}

// isPresent reports whether the machine is awake and has its network.
func (r *resident) isPresent() bool { return r.activity == isAwake && !r.unplugged }

const (
	// sleepBudget is how long systemd lets a node prepare for a sleep.
	sleepBudget = 4500 * time.Millisecond
	// suspendTime is how long a system goes on running after its programs are ready for a sleep.
	suspendTime = 100 * time.Millisecond
)

// sleep announces a sleep and suspends the machine.
func (r *resident) sleep() {
	r.home.event("%s announces a sleep", r)
	r.core.Sleep(context.Background(), sleepBudget)
	time.Sleep(suspendTime)
	r.activity = sleepsWithNotice
	if r.isMac {
		r.endSleep = r.sleepLightly()
	} else {
		r.endSleep = r.sleepDeeply()
	}
	r.home.lastEvent = time.Now()
}

// sleepWithoutNotice suspends the machine at once.
func (r *resident) sleepWithoutNotice() {
	r.home.event("%s sleeps without notice", r)
	r.activity = sleepsSilently
	r.endSleep = r.sleepDeeply()
}

// sleepDeeply suspends the machine and its network card.
func (r *resident) sleepDeeply() (end func()) {
	r.home.net.BlackHole(r.id)
	resume := r.suspend()
	return func() {
		r.home.net.Restore(r.id)
		resume()
	}
}

// wake ends a sleep, and tells the node as node.sleepingMachine does.
func (r *resident) wake() {
	r.home.event("%s wakes", r)
	r.endSleep()
	r.endSleep = nil
	if r.activity == sleepsWithNotice {
		r.net.Renew()
	}
	r.core.Woke()
	r.activity = isAwake
	r.noteReturn()
}

func (r *resident) losePower() {
	r.home.event("%s loses its power", r)
	r.activity, r.voters = isOff, r.core.Raft.Voters()
	r.home.switchOff(r.computer)
}

func (r *resident) boot() {
	r.home.event("%s starts", r)
	r.home.net.Restore(r.id)
	r.activity = isAwake
	r.startNode(false)
}

// restart kills the node and starts it again, while its machine goes on running.
func (r *resident) restart() {
	r.crash()
	r.home.event("%s restarts its node", r)
	r.startNode(false)
}

// comeBack wakes or starts the machine.
func (r *resident) comeBack() {
	if r.activity == isOff {
		r.boot()
	} else {
		r.wake()
	}
}

// move gives the machine a new address. It may be awake or not.
func (r *resident) move(to subnet) {
	r.takeAddress(to)
	r.moves++
	r.home.event("%s gets the address %s %s", r, r.ip(), to)
}

func (r *resident) setFirewall(kind memnet.Firewall) {
	r.host.SetFirewall(kind)
	r.noteFirewall(kind)
	r.home.event("%s now has %s", r, kind)
}

// outage takes the network from some machines for a while. They keep their addresses, as when a switch fails.
func (h *home) outage(length time.Duration, residents ...*resident) {
	h.unplug(residents...)
	time.Sleep(length)
	h.plugIn(residents...)
}

func (h *home) unplug(residents ...*resident) {
	h.event("the network fails for %v", residents)
	for _, r := range residents {
		r.unplugged = true
		h.net.Isolate(r.id)
	}
}

func (h *home) plugIn(residents ...*resident) {
	h.event("the network is back for %v", residents)
	for _, r := range residents {
		r.unplugged = false
		h.net.Rejoin(r.id)
	}
}

// report returns the view of each machine.
func (h *home) report() string {
	lines := []string{fmt.Sprintf("the home at %.3fs:", time.Since(h.began).Seconds())}
	for _, r := range h.residents {
		lines = append(lines, fmt.Sprintf("%s (%.8s) is %s, unplugged: %v; %s", r, r.id, r.activity, r.unplugged, r.kind()))
		lines = append(lines, r.view()...)
	}
	return strings.Join(lines, "\n")
}

// view returns what a node believes.
func (r *resident) view() []string {
	h := r.home
	if r.core == nil {
		return []string{fmt.Sprintf("    voters %v", h.named(r.voters...))}
	}
	others := func(match func(task.NodeID) bool) []*resident {
		return h.where(func(o *resident) bool { return o != r && match(o.id) })
	}
	term, index := r.core.Raft.Newest()
	lacksAddress := h.where(func(o *resident) bool { return o != r && !r.hasAddressOf(o) })
	return []string{
		fmt.Sprintf("    takes for asleep %v, alive %v, may reach %v, needs a detour to %v, has a detour to %v, lacks the address of %v",
			others(r.net.Sleepers.Asleep), others(r.net.Gossip.Alive), others(r.net.Sleepers.MayReach), others(r.net.NeedsDetour),
			others(r.net.HasDetour), lacksAddress),
		fmt.Sprintf("    leader %v, voters %v, last entry %d of term %d, registered %v, own port %q",
			h.named(r.core.Raft.LeaderID()), h.named(r.core.Raft.Voters()...), index, term, r.core.Worker().Status().Registered, r.net.Incoming(r.id)),
	}
}

func (h *home) named(ids ...task.NodeID) []*resident {
	return h.where(func(r *resident) bool { return slices.Contains(ids, r.id) })
}

// hasAddressOf reports whether the node's address book is right about a member.
func (r *resident) hasAddressOf(other *resident) bool {
	return slices.Contains(r.net.Book.Lookup(other.id), other.host.Addr())
}
