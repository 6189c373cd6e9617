package sleepers

import (
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// Counts has the latest announcement of each machine that has ever slept.
type Counts = map[task.NodeID]transport.SleepCount

// Saved is what a restarted node knows.
type Saved struct {
	Counts Counts
	Ways   map[task.NodeID]Way // nil if an earlier version has saved the counts
}

// Config configures a Table. Its functions must not block.
type Config struct {
	Self  task.NodeID
	Clock task.Clock
	Log   *slog.Logger
	// Saved is what Messenger has last saved. It may be empty.
	Saved Saved
	// Members returns all known members. It may include this node.
	Members func() []task.NodeID
	// Disconnect closes the connections that this node has opened to a member, because one of the two sleeps.
	Disconnect func(task.NodeID)
	// Reopened is called twice after this machine's sleep: when it may broadcast again, and when it may call the members.
	Reopened func()
	// Found is called when an absent member answers this node, and is awake.
	Found func(task.NodeID)
	// CallBack stores the addresses that a member has named, and dials it without a detour. It may block until ctx ends.
	CallBack func(ctx context.Context, to task.NodeID, at []netip.AddrPort) error
}

// Table is what this node knows about who sleeps. It implements transport.Gate.
type Table struct {
	cfg     Config
	changed async.Signal  // is notified when the gate may have opened
	work    chan struct{} // tells the Messenger that a member should be asked
	unsaved chan struct{}

	mu      sync.Mutex
	self    self
	brief   briefWaking
	members map[task.NodeID]*member
	place   place
	wonders bool // gossip disagrees with this table, and no member has been asked since
}

// place is what the Messenger has last found out about this node's place in the cluster.
type place struct {
	hasLeader bool
	addrs     []netip.AddrPort // those that it announces
}

// member is what is known about another machine.
type member struct {
	count   transport.SleepCount
	learnt  time.Duration // when count has last risen (Clock.Awake)
	called  bool          // it has called since its last known sleep, so count is out of date
	contact contact
	tries   tries
	isMet   bool // followGossip has looked at it
	isBack  bool // gossip has lost it during its last known sleep, and finds it again
	// isConnected means that it keeps a connection to this node alive. That outlasts a new firewall, which stops its calls.
	isConnected bool

	way        Way
	expectedBy []task.NodeID // the other members that have said that it will dial them
	isPromised bool          // this node has said so to others

	callsInSleep int // the calls to it that are under way while this machine counts as asleep
}

func (m *member) asleep() bool { return m.count.Asleep() && !m.called }

// isPresent reports whether the member is awake, and gossip finds it.
func (m *member) isPresent() bool { return !m.asleep() && !m.contact.lost }

// NewTable returns a Table. If this machine was asleep when its node ended, it counts as just woken. Each sleeper is dialled once, because it
// may have woken and called while the node was off.
func NewTable(cfg Config) *Table {
	t := &Table{cfg: cfg, work: make(chan struct{}, 1), unsaved: make(chan struct{}, 1), members: map[task.NodeID]*member{}}
	t.self.count = cfg.Saved.Counts[cfg.Self]
	for id, count := range cfg.Saved.Counts {
		if id != cfg.Self {
			m := t.member(id)
			m.count, m.learnt = count, cfg.Clock.Awake()-crossingTime
			m.tries.isUrged = count.Asleep()
		}
	}
	for id, way := range cfg.Saved.Ways {
		t.member(id).way = way
	}
	if t.self.count.Asleep() {
		t.self = self{count: t.self.count + 1, asking: true, askedAt: cfg.Clock.Awake()}
	}
	return t
}

// member returns the entry of a member, and creates it if needed. The caller holds mu.
func (t *Table) member(id task.NodeID) *member {
	if t.members[id] == nil {
		longAgo := t.cfg.Clock.Boot().Add(-lastResort)
		t.members[id] = &member{tries: tries{last: longAgo, heard: longAgo}}
	}
	return t.members[id]
}

// Asleep reports whether a member, which may be this node, has announced its sleep and has not called since.
func (t *Table) Asleep(id task.NodeID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if id == t.cfg.Self {
		return t.self.count.Asleep()
	}
	m := t.members[id]
	return m != nil && m.asleep()
}

// AnyHasSlept reports whether any member, or this node, is known to have announced a sleep.
func (t *Table) AnyHasSlept() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.counts()) > 0
}

// crossingTime is how long after its announcement a connection from a sleeper may still be one that was under way.
const crossingTime = 2 * time.Second

// Called records that a member has sent something that only an awake machine sends.
func (t *Table) Called(id task.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if id == t.cfg.Self || t.self.count.Asleep() {
		return
	}
	m, now := t.member(id), t.cfg.Clock.Awake()
	isNews := m.asleep() && now-m.learnt >= crossingTime
	isAwaited := t.self.asking && !m.called && !m.asleep()
	if m.contact.vanished {
		m.contact.heard(now)
		t.changed.Notify()
	}
	if isNews || isAwaited {
		m.called = true
		m.contact.askNow(now)
		async.Wake(t.work)
		t.changed.Notify()
	}
}

// Answer answers transport.MethodSleepers. A sleeping machine calls back if it is asked to, so that the caller can leave it alone.
func (t *Table) Answer(ctx context.Context, from task.NodeID, theirs *transport.Sleepers) (*transport.Sleepers, error) {
	t.learn(from, theirs)
	var err error
	if len(theirs.CallBack) > 0 && t.Asleep(t.cfg.Self) {
		err = t.cfg.CallBack(asTelling(ctx), from, theirs.CallBack)
	}
	ours := t.tell(from)
	ours.Unreached = err != nil
	return ours, nil
}

// tell returns what this node knows, for a member.
func (t *Table) tell(to task.NodeID) *transport.Sleepers {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.addWitness(to)
	counts := t.counts()
	if m := t.members[to]; m != nil && m.count > 0 {
		counts[to] = m.count // even if it is out of date, so that a member that has lost its own count can go on from there
	}
	ours := &transport.Sleepers{Counts: counts, Stale: t.self.count.Asleep() || t.self.asking, Heard: t.silences()}
	if !ours.Stale {
		ours.Expected = t.promiseCalls()
	}
	return ours
}

// OwnSleep returns this machine's count if it is asleep, and otherwise 0. It is for the answer to a member's ping.
func (t *Table) OwnSleep(to task.NodeID) transport.SleepCount {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.self.count.Asleep() || to == t.cfg.Self {
		return 0
	}
	t.addWitness(to)
	return t.self.count
}

func (t *Table) addWitness(id task.NodeID) {
	if t.self.count.Asleep() && !slices.Contains(t.self.witnesses, id) {
		t.self.witnesses = append(t.self.witnesses, id)
	}
}

// counts returns the counts that are worth passing on. The caller holds mu.
func (t *Table) counts() Counts {
	counts := Counts{t.cfg.Self: t.self.count}
	for id, m := range t.members {
		isOutdated := m.count.Asleep() && m.called
		if !isOutdated {
			counts[id] = m.count
		}
	}
	maps.DeleteFunc(counts, func(_ task.NodeID, count transport.SleepCount) bool { return count == 0 })
	return counts
}

// learn takes over what a member has said. It reports whether that member knew a later count of this machine than this machine itself,
// and must therefore be told again.
func (t *Table) learn(from task.NodeID, theirs *transport.Sleepers) (tellAgain bool) {
	if from == t.cfg.Self {
		return false
	}
	members := t.cfg.Members()
	var fellAsleep []task.NodeID
	t.mu.Lock()
	now := t.cfg.Clock.Awake()
	for id, count := range theirs.Counts {
		isKnown := id != t.cfg.Self && (id == from || slices.Contains(members, id))
		if !isKnown {
			continue
		}
		isNews := t.raise(id, count, now)
		if isNews {
			fellAsleep = append(fellAsleep, id)
		}
		isHearsay := isNews && id != from
		if isHearsay { // it was awake without this node, and may have heard of any of its sleeps
			t.member(id).way.Count = 0
		}
		ago, isTold := theirs.Heard[id]
		if isNews || isTold || id == from {
			heard := &t.member(id).tries.heard
			*heard = max(*heard, t.cfg.Clock.Boot().Add(-max(ago, 0).Duration()))
		}
	}
	t.takePromises(from, theirs.Expected)
	sender, said := t.member(from), theirs.Counts[from]
	if said == sender.count && said.Asleep() && sender.called { // what looked like its call was none
		sender.called = false
		fellAsleep = append(fellAsleep, from)
	}
	sender.contact.heard(now)
	t.noteKnownCount(sender, theirs.Counts[t.cfg.Self])
	tellAgain = t.overtake(theirs.Counts[t.cfg.Self])
	reopens := t.self.asking && !theirs.Stale
	if reopens {
		t.endAsking()
	}
	t.mu.Unlock()

	t.changed.Notify()
	for _, id := range fellAsleep {
		t.cfg.Log.Debug("a member sleeps", "member", id)
		t.cfg.Disconnect(id)
	}
	if reopens {
		t.cfg.Reopened()
	}
	return tellAgain
}

// raise stores a member's count if it is later than the known one. It reports whether that is the news of a sleep. The caller holds mu.
func (t *Table) raise(id task.NodeID, count transport.SleepCount, now time.Duration) (fellAsleep bool) {
	m := t.member(id)
	if count <= m.count {
		return false
	}
	m.count, m.learnt = count, now
	m.called = m.called && !count.Asleep()
	m.expectedBy = nil
	m.isBack = false
	m.contact.heard(now)
	async.Wake(t.unsaved)
	return count.Asleep()
}

// overtake raises this machine's own count above one that others know, without changing what it means. That is needed if the count was
// lost in a power cut. The caller holds mu.
func (t *Table) overtake(known transport.SleepCount) (raised bool) {
	if known <= t.self.count {
		return false
	}
	asleep := t.self.count.Asleep()
	t.self.count = known + 1
	if t.self.count.Asleep() != asleep {
		t.self.count++
	}
	t.askAll()
	async.Wake(t.unsaved)
	return true
}

// toSave returns what a restarted node should know.
func (t *Table) toSave() Saved {
	t.mu.Lock()
	defer t.mu.Unlock()
	return Saved{Counts: t.counts(), Ways: t.ways()}
}
