package sleepers

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// errand says why something is sent. It travels in the context of a call or dial.
type errand int

const (
	ordinary  errand = iota
	requested        // see ByRequest
	waiting          // see ByLongRequest
	waking           // see ToWake
	telling          // the Messenger's own calls, whose receivers it has chosen itself
)

type errandKey struct{}

func errandOf(ctx context.Context) errand {
	e, _ := ctx.Value(errandKey{}).(errand)
	return e
}

func asTelling(ctx context.Context) context.Context {
	return context.WithValue(ctx, errandKey{}, telling)
}

// ByRequest marks calls that this machine also makes while it counts as asleep, such as those of a command that is typed in a dark wake.
// They do not make it count as awake.
func ByRequest(ctx context.Context) context.Context {
	return context.WithValue(ctx, errandKey{}, requested)
}

// ByLongRequest marks calls that may wait for long, and that this machine also makes while it counts as asleep. They are held back for
// settleTime.
func ByLongRequest(ctx context.Context) context.Context {
	return context.WithValue(ctx, errandKey{}, waiting)
}

// ToWake marks calls that also go to a member that sleeps or has vanished, because it is wanted.
func ToWake(ctx context.Context) context.Context { return context.WithValue(ctx, errandKey{}, waking) }

// settleTime is how long after its announcement a machine begins no long call. A command that waits for a job would otherwise open a new
// connection at once, and leave it open for the night.
const settleTime = 5 * time.Second

var (
	errVanished = errors.New("it has not answered for a while")
	errJustWoke = errors.New("this machine has just woken")
)

// obstacle returns why nothing may be sent to a member now, or nil. An empty id stands for a broadcast or an unknown receiver. The caller
// holds mu.
func (t *Table) obstacle(to task.NodeID, why errand) error {
	if to == t.cfg.Self || why == telling {
		return nil
	}
	if t.self.count.Asleep() || t.isCutShort() {
		hasSettled := t.cfg.Clock.Boot().Sub(t.self.fellAt) >= settleTime
		isRequested := why == requested || why == waiting && hasSettled
		if !isRequested {
			return transport.ErrSelfAsleep
		}
	}
	if to == "" || why == waking {
		return nil
	}
	var m member
	if known := t.members[to]; known != nil {
		m = *known
	}
	switch {
	case t.self.holds && !m.called:
		return errJustWoke
	case m.asleep():
		return transport.ErrAsleep
	case m.contact.vanished && t.place.hasLeader:
		return errVanished
	}
	return nil
}

func (t *Table) check(to task.NodeID, why errand) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.obstacle(to, why)
}

// MayReach reports whether this node may send to a member now. An empty id stands for a broadcast.
func (t *Table) MayReach(id task.NodeID) bool { return t.check(id, ordinary) == nil }

// Await implements transport.Gate. It waits instead of failing at once, as a dial to a sleeping machine does. So a call goes out the moment
// that either machine is back, and no caller's pause between tries delays it.
func (t *Table) Await(ctx context.Context, to task.NodeID) error {
	why := errandOf(ctx)
	if t.check(to, why) == nil {
		return nil
	}
	ctx, cancel := transport.WithTimeout(ctx, t.cfg.Clock, transport.DialTimeout)
	defer cancel()
	for {
		changed := t.changed.Changed()
		err := t.check(to, why)
		if err == nil {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return err
		}
	}
}

// Admit implements transport.Gate. A sleeping machine accepts only calls, because whoever wakes it must be able to say so. During its
// announcement it also accepts the connections with which members behind a firewall answer.
func (t *Table) Admit(from task.NodeID, alpn string, at netip.AddrPort) error {
	t.mu.Lock()
	answersAnnouncement := alpn == transport.ALPNRelay && t.self.announces
	isWelcome := !t.self.count.Asleep() || alpn == transport.ALPNRPC || answersAnnouncement
	if !isWelcome {
		t.mu.Unlock()
		return transport.ErrSelfAsleep
	}
	if at.IsValid() && from != t.cfg.Self {
		t.noteDial(from, at)
	}
	if m := t.members[from]; m != nil && m.contact.vanished {
		m.contact.heard(t.cfg.Clock.Awake())
		t.changed.Notify()
	}
	t.mu.Unlock()
	if alpn == transport.ALPNGossip { // a sleeper may open other connections ByRequest
		t.Called(from)
	}
	return nil
}

// Caller returns a Caller whose calls pass the gate. name returns a member's name for errors.
func (t *Table) Caller(inner transport.Caller, name func(task.NodeID) string) transport.Caller {
	return gatedCaller{t, inner, name}
}

type gatedCaller struct {
	table *Table
	inner transport.Caller
	name  func(task.NodeID) string
}

// Call implements transport.Caller. A machine that answers a ping in a dark wake counts as not answering, or it could be given a vote.
func (c gatedCaller) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	if err := c.table.Await(ctx, to); err != nil {
		return &transport.Unreachable{Node: to, Name: c.name(to), Err: err}
	}
	if to != c.table.cfg.Self && c.table.Asleep(c.table.cfg.Self) && errandOf(ctx) != telling {
		defer c.table.callInSleep(to)()
	}
	if err := c.inner.Call(ctx, to, method, request, reply); err != nil {
		return err
	}
	ping, isPing := reply.(*transport.PingReply)
	if !isPing {
		return nil
	}
	if !ping.Sleep.Asleep() {
		if errandOf(ctx) == waking { // it may be unable to say so by itself
			c.table.Called(to)
		}
		return nil
	}
	if errandOf(ctx) == waking { // learning it would close the connection, which the next call needs
		return nil
	}
	c.table.learn(to, &transport.Sleepers{Counts: Counts{to: ping.Sleep}, Stale: true})
	return &transport.Unreachable{Node: to, Name: c.name(to), Err: transport.ErrAsleep}
}

// callInSleep counts a call that this machine makes during its sleep. When the last one to a member has ended, it closes the connection,
// which that member would otherwise test after the machine has stopped.
func (t *Table) callInSleep(to task.NodeID) (ended func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := t.member(to)
	m.callsInSleep++
	return func() {
		t.mu.Lock()
		m.callsInSleep--
		isLast := m.callsInSleep == 0 && t.self.count.Asleep()
		t.mu.Unlock()
		if isLast {
			t.cfg.Disconnect(to)
		}
	}
}
