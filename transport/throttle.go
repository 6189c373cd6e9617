package transport

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// A handshake costs CPU time at both ends, also if it comes too late. Machines that are short of CPU time would give up on their dials and
// make new ones, until they do nothing else. So a node limits its dials, and waits longer after each one that gets no answer.
const (
	// maxDials limits the TCP connections that are being opened in each lane. It is high because dials to sleeping machines last long and
	// cost nothing.
	maxDials = 512
	// MaxHandshakes limits the handshakes that a node has begun in each lane and that are younger than longestTurn. An older one probably
	// waits for a machine that is frozen, and must not keep this node from the others.
	MaxHandshakes = 8
	longestTurn   = 500 * time.Millisecond

	// An address is silent if it has accepted a connection and then not answered within silentAfter. The pause between two ordinary dials
	// to it doubles from firstSilentPause to longestSilentPause.
	silentAfter        = 900 * time.Millisecond
	firstSilentPause   = 500 * time.Millisecond
	longestSilentPause = 4 * time.Second
	maxSilent          = 1024

	// A node expects its dials to be late for slowFor after a handshake has taken slowHandshake, or its own timer was that late.
	slowHandshake = 250 * time.Millisecond
	slowFor       = 20 * time.Second
)

// ErrHeldBack means that a dial has not tried its address, because it is waiting for a turn or for the end of a pause.
var ErrHeldBack = errors.New("the dial was held back")

type delayKey struct{}

// OnDelay returns a context whose dials call f if they are probably late for lack of CPU time or bandwidth, which a detour would only
// make worse. f must not block, and may be called more than once.
func OnDelay(ctx context.Context, f func()) context.Context {
	return context.WithValue(ctx, delayKey{}, f)
}

func noteDelay(ctx context.Context) {
	f, isSet := ctx.Value(delayKey{}).(func())
	if isSet {
		f()
	}
}

// throttle decides when the dials of a node may go on. Its times are by Clock.Awake. The zero value is ready for use.
type throttle struct {
	dials      lanes
	handshakes lanes
	answered   async.Signal // is notified when an address is no longer silent

	mu          sync.Mutex
	silent      map[string]*silence
	slowUntil   time.Duration
	lastSilence time.Duration // when an address last fell silent, or 0
	// busyUntil is set when two addresses fall silent one after the other. Firewalls for applications cause that too, so it prevents no
	// detour.
	busyUntil time.Duration
}

// silence has the pauses for an address that does not answer.
type silence struct {
	next   time.Duration // when the next dial may begin
	pauses async.Backoff
}

// Busy reports whether this node or its peers have lately been short of time for their handshakes. What can wait should not dial then.
func (d *Dialer) Busy() bool { return d.throttle.isBusy(d.Clock.Awake()) }

func (t *throttle) isBusy(now time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return now < max(t.slowUntil, t.busyUntil)
}

// Stalls reports whether an address of a member has accepted a connection, and has not finished a handshake since.
func (d *Dialer) Stalls(id task.NodeID) bool {
	addrs := d.currentAddrs(id)
	if d.Tunnels != nil {
		addrs = slices.Concat(addrs, d.Tunnels.Fallbacks(id))
	}
	return slices.ContainsFunc(addrs, d.throttle.isSilent)
}

func (t *throttle) isSilent(addr string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.silent[addr] != nil
}

// Crowded reports whether the cluster is large, and this node's own handshakes or timers have lately been slow.
func (d *Dialer) Crowded() bool { return d.isLarge() && d.throttle.expectsSlow(d.Clock.Awake()) }

func (d *Dialer) isLarge() bool { return d.IsLarge != nil && d.IsLarge() }

// beginDial waits until an address may be dialled. The caller must call end when the TCP connection is open or has failed.
func (t *throttle) beginDial(ctx context.Context, clock task.Clock, addr string) (end func(), err error) {
	for !isUrgent(ctx) {
		answered := t.answered.Changed()
		pause := t.pauseBefore(addr, clock)
		if pause == 0 {
			break
		}
		noteDelay(ctx)
		if !async.WaitFor(ctx, clock, pause, answered) {
			return nil, heldBack(ctx)
		}
	}
	end, err = t.dials.of(isUrgent(ctx)).take(ctx, maxDials, func() { noteDelay(ctx) })
	if err != nil {
		return nil, heldBack(ctx)
	}
	return end, nil
}

func heldBack(ctx context.Context) error { return heldBackError{context.Cause(ctx)} }

// heldBackError is ErrHeldBack, and also the reason for which the dial's context has ended.
type heldBackError struct{ error }

func (e heldBackError) Unwrap() []error { return []error{ErrHeldBack, e.error} }

// pauseBefore returns how long a dial to an address must wait. If that is 0 and the address is silent, the next pause begins.
func (t *throttle) pauseBefore(addr string, clock task.Clock) time.Duration {
	now := clock.Awake()
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.silent[addr]
	if s == nil {
		return 0
	}
	if now < s.next {
		return s.next - now
	}
	s.next = now + s.pauses.NextJittered(clock)
	return 0
}

// beginHandshake waits for a turn. The caller must call end with the result of the handshake.
func (t *throttle) beginHandshake(ctx context.Context, clock task.Clock, addr string) (end func(error), err error) {
	if t.expectsSlow(clock.Awake()) {
		noteDelay(ctx)
	}
	endTurn, err := t.handshakes.of(isUrgent(ctx)).take(ctx, MaxHandshakes, func() { noteDelay(ctx) })
	if err != nil {
		return nil, heldBack(ctx)
	}
	began := clock.Awake()
	turn, cancel := WithTimeout(ctx, clock, longestTurn)
	context.AfterFunc(turn, func() {
		endTurn()
		hasStalled := clock.Awake()-began >= longestTurn+slowHandshake // this node's own timer is late
		if hasStalled {
			t.noteSlow(clock.Awake())
			noteDelay(ctx)
		}
	})
	return func(err error) {
		cancel()
		now := clock.Awake()
		switch took := now - began; {
		case err == nil:
			t.noteAnswer(addr, took, now)
		case ctx.Err() == nil: // the peer has refused or closed the connection
			t.endSilence(addr)
		case took >= silentAfter:
			t.noteSilence(addr, clock)
		}
	}, nil
}

func (t *throttle) expectsSlow(now time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return now < t.slowUntil
}

func (t *throttle) noteAnswer(addr string, took, now time.Duration) {
	t.endSilence(addr)
	if took >= slowHandshake {
		t.noteSlow(now)
	}
}

func (t *throttle) noteSlow(now time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.slowUntil = now + slowFor
}

func (t *throttle) noteSilence(addr string, clock task.Clock) {
	now := clock.Awake()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.silent == nil || len(t.silent) >= maxSilent {
		t.silent = map[string]*silence{}
	}
	if t.silent[addr] == nil {
		s := &silence{pauses: async.Backoff{First: firstSilentPause, Limit: longestSilentPause}}
		s.next = now + s.pauses.NextJittered(clock)
		t.silent[addr] = s
		if t.lastSilence > 0 && now-t.lastSilence < longestSilentPause {
			t.busyUntil = now + slowFor
		}
		t.lastSilence = now
	}
}

// endSilence lets all dials to an address go on at once.
func (t *throttle) endSilence(addr string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.silent[addr] != nil {
		delete(t.silent, addr)
		t.answered.Notify()
	}
}
