package voters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/consensus"
	"lanjobs/node/leader"
	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

const (
	lookEvery = 2 * time.Second
	// turnPatience is how long a change of members waits for others before its caller is told to try again.
	turnPatience = 10 * time.Second
	// removalSteps limits the steps of one removal. It is more than twice what any removal needs.
	removalSteps = 20
	// keepsLead is how long a new leader stays even if another machine would be better. The previous leader may have stepped down to be
	// removed, and must not get leadership back.
	keepsLead = 3 * time.Second
)

// Raft is this node's Raft; consensus.Replica implements it.
type Raft interface {
	Servers() []raft.Server
	Part(task.NodeID) (member, votes bool)
	SetPart(ctx context.Context, id task.NodeID, member, votes bool) error
	Progress() (last, applied, term uint64)
}

// Ledger gives the applied state to f for reading.
type Ledger interface{ Read(f func(*fsm.State)) }

// Config is what a Keeper is built from.
type Config struct {
	Self   task.NodeID
	Clock  task.Clock
	Log    *slog.Logger
	Raft   Raft
	Ledger Ledger
	Caller transport.Caller
	// HandOver gives the lead to a voter.
	HandOver func(ctx context.Context, to task.NodeID) error
}

// Keeper changes who has a log and who votes. It can do so only while this node leads.
type Keeper struct {
	Config
	kick chan struct{}
	now  atomic.Pointer[term]
}

var _ leader.Seats = (*Keeper)(nil)

// New returns a Keeper.
func New(cfg Config) *Keeper { return &Keeper{Config: cfg, kick: make(chan struct{}, 1)} }

// LookSoon makes the loop check the machines at once, for example because one has come online.
func (k *Keeper) LookSoon() { bell.Wake(k.kick) }

// Begin begins a term that this node leads. From then on members can be changed; run keeps the right machines voting until ctx, that of the
// term, ends.
func (k *Keeper) Begin() (run func(ctx context.Context)) {
	started, answered := k.Clock.Awake(), map[task.NodeID]time.Duration{}
	t := newTerm(k.Self, k.Clock, k.Log)
	t.look = func(ctx context.Context) []seat { return k.look(ctx, started, answered) }
	t.take, t.part, t.name, t.kick = k.take, k.Raft.Part, k.nameOf, k.kick
	k.now.Store(t)
	return func(ctx context.Context) {
		defer k.now.Store(nil)
		t.run(ctx)
	}
}

// take executes one change of Raft's configuration.
func (k *Keeper) take(ctx context.Context, step seatChange) error {
	switch step.Act {
	case seatYield:
		return k.HandOver(ctx, step.ID)
	case seatRemove:
		return k.Raft.SetPart(ctx, step.ID, false, false)
	}
	return k.Raft.SetPart(ctx, step.ID, true, step.Act == seatPromote)
}

// nameOf returns a node's name, or its id if it never gave one.
func (k *Keeper) nameOf(id task.NodeID) (name string) {
	k.Ledger.Read(func(s *fsm.State) {
		if n := s.Nodes.Get(id); n != nil {
			name = n.Info.Name
		}
	})
	return cmp.Or(name, string(id))
}

// inTurn runs do in the current term's loop, so that no other membership change overlaps it.
func (k *Keeper) inTurn(ctx context.Context, do func(ctx context.Context, t *term) error) error {
	t := k.now.Load()
	if t == nil {
		return errLeadLost()
	}
	return t.inTurn(ctx, func(ctx context.Context) error { return do(ctx, t) })
}

// Remove implements leader.Seats.
func (k *Keeper) Remove(ctx context.Context, id task.NodeID, force bool, commit func(context.Context) (fsm.Result, error)) (fsm.Result, error) {
	if t := k.now.Load(); t != nil {
		t.stay(ctx, id)
	}
	var committed fsm.Result // read only on success: the turn may outlive ctx
	err := k.inTurn(ctx, func(ctx context.Context, t *term) (err error) {
		if err = t.vacate(ctx, id, removal{Force: force}); err == nil {
			committed, err = commit(ctx)
		}
		return err
	})
	if err != nil {
		return fsm.Result{}, err
	}
	return committed, nil
}

// Sleep implements leader.Seats.
func (k *Keeper) Sleep(ctx context.Context, id task.NodeID) error {
	return k.inTurn(ctx, func(ctx context.Context, t *term) error {
		t.asleep[id] = t.clock.Awake()
		return t.vacate(ctx, id, removal{Force: true, Sleep: true})
	})
}

// Settle implements leader.Seats.
func (k *Keeper) Settle(ctx context.Context) {
	_ = k.inTurn(ctx, func(ctx context.Context, t *term) error { // if it fails, the loop tries again
		for range removalSteps {
			if !t.improve(ctx) {
				break
			}
		}
		return nil
	})
}

// Yield gives the lead away before this node leaves. If no other machine votes, a stand-by that is up to date gets a vote first. It fails if
// nobody can take the lead.
func (k *Keeper) Yield(ctx context.Context) error {
	if t := k.now.Load(); t != nil {
		t.stay(ctx, k.Self)
	}
	err := k.inTurn(ctx, func(ctx context.Context, t *term) error { return t.vacate(ctx, k.Self, removal{}) })
	if errors.Is(err, task.ErrNoLeader) {
		return nil
	}
	return err
}

// term changes Raft's configuration during one term of this node. Only its loop does so.
type term struct {
	self  task.NodeID // the leader
	clock task.Clock
	log   *slog.Logger
	look  func(ctx context.Context) []seat
	take  func(ctx context.Context, step seatChange) error
	part  func(task.NodeID) (member, votes bool)
	name  func(task.NodeID) string
	kick  <-chan struct{} // look again now

	since  time.Duration                 // Awake() at the beginning
	asleep map[task.NodeID]time.Duration // awake time at which a machine announced its sleep; only the loop uses it
	silent map[task.NodeID]time.Duration // awake time of a machine's last failure to answer; only the loop uses it
	turns  chan *turn
	over   chan struct{} // closed at the end
}

func newTerm(self task.NodeID, clock task.Clock, log *slog.Logger) *term {
	return &term{self: self, clock: clock, log: log, since: clock.Awake(), asleep: map[task.NodeID]time.Duration{}, silent: map[task.NodeID]time.Duration{},
		turns: make(chan *turn), over: make(chan struct{})}
}

// turn is a function that the loop calls while nothing else changes the members.
type turn struct {
	do   func(ctx context.Context) error // ctx is that of the term: a change that has begun is finished, even if its caller has gone
	done chan error                      // buffered: the loop waits for no caller
}

func (t *term) run(ctx context.Context) {
	defer close(t.over)
	for ctx.Err() == nil {
		select {
		case turn := <-t.turns:
			turn.done <- turn.do(ctx)
			continue
		default:
		}
		if t.improve(ctx) {
			continue
		}
		select {
		case <-ctx.Done():
		case turn := <-t.turns:
			turn.done <- turn.do(ctx)
		case <-t.kick:
		case <-t.clock.After(lookEvery):
		}
	}
}

// watch looks at the machines, and remembers which were silent or said that they sleep.
func (t *term) watch(ctx context.Context) []seat {
	seats := t.look(ctx)
	now := t.clock.Awake()
	lately := func(at map[task.NodeID]time.Duration, id task.NodeID) bool {
		since, is := at[id]
		return is && now-since < silentVote.Duration()
	}
	for i := range seats {
		s := &seats[i]
		if !s.answers() && s.Member { // a new machine that still starts has not been silent
			t.silent[s.ID] = now
		}
		s.Back = lately(t.silent, s.ID)
		s.Asleep = s.Asleep || lately(t.asleep, s.ID)
	}
	return seats
}

// improve takes one step towards the right voters. It reports false if there is none, or if it failed.
func (t *term) improve(ctx context.Context) bool {
	seats := t.watch(ctx)
	step := nextSeat(seats)
	if step.Act == seatYield && t.clock.Awake()-t.since < keepsLead {
		return false
	}
	if step.Act == seatNone || ctx.Err() != nil || t.step(ctx, seats, step) != nil {
		return false
	}
	return step.Act != seatYield // the term ends
}

// step executes one change. Raft may transfer leadership only once per term. If that has failed, the leader demotes itself instead,
// provided the other voters can elect a leader.
func (t *term) step(ctx context.Context, seats []seat, step seatChange) error {
	err := t.take(ctx, step)
	if errors.Is(err, consensus.ErrTransferTried) {
		if self := seats[slices.IndexFunc(seats, func(s seat) bool { return s.Self })].ID; keepsQuorum(seats, self) {
			step = seatChange{seatDemote, self}
			err = t.take(ctx, step)
		}
	}
	if err != nil {
		t.log.Warn("voters could not be changed", "step", string(step.Act), "node", step.ID, "error", err)
		return err
	}
	t.log.Info("voters changed", "step", string(step.Act), "node", step.ID)
	return nil
}

// inTurn has the loop call do, and returns its error.
func (t *term) inTurn(ctx context.Context, do func(context.Context) error) error {
	turn := &turn{do, make(chan error, 1)}
	patience := t.clock.NewTimer(turnPatience)
	defer patience.Stop()
	select {
	case t.turns <- turn:
	case <-t.over:
		return errLeadLost()
	case <-ctx.Done():
		return errLeadLost()
	case <-patience.C():
		return task.NewProblem(task.ErrConflict, "another change of the members is not finished yet; nothing was changed", "Try again in a few seconds.")
	}
	select {
	case err := <-turn.done:
		return err
	case <-ctx.Done():
		return errLeadLost()
	}
}

// vacate takes a machine out of Raft's configuration. It is called in a turn.
func (t *term) vacate(ctx context.Context, id task.NodeID, how removal) error {
	for range removalSteps {
		member, votes := t.part(id)
		seats := []seat{{ID: id, Member: member}}
		if votes { // removing a non-voter cannot endanger the majority
			seats = t.watch(ctx)
		}
		step, why := nextRemoval(seats, id, how)
		switch {
		case why != stayNot:
			return t.refusal(seats, id, why)
		case step.Act == seatNone:
			return nil
		}
		if err := t.step(ctx, seats, step); err != nil {
			return errLeadLost()
		}
		if step.Act == seatYield {
			return errLeadLost() // the next leader does the rest when it is asked again
		}
	}
	return errLeadLost()
}

// refusal says why a machine cannot go, and what to type.
func (t *term) refusal(seats []seat, id task.NodeID, why stayReason) error {
	name := t.name(id)
	if why == stayOnlyVote {
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("%s cannot go: %s", name, why),
			"Wake another machine and wait until lanjobs status shows it ready. To end the cluster with this machine, there: lanjobs leave --force")
	}
	var silent []string
	for _, s := range seats {
		if s.Member && s.Voter && s.ID != id && !s.answers() {
			silent = append(silent, t.name(s.ID))
		}
	}
	answering, voters := countVoters(seats, id)
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("without %s only %d of %d voters would answer, and nothing could be changed any more (silent: %s)", name, answering, voters, strings.Join(silent, ", ")),
		"Wake "+strings.Join(silent, " or ")+", or remove the silent ones first. To go on without their votes: --force")
}

// stay delays the removal of a leader that has only just been elected. Otherwise two nodes that are removed at the same time would pass
// leadership back and forth for ever.
func (t *term) stay(ctx context.Context, id task.NodeID) {
	left := keepsLead - (t.clock.Awake() - t.since)
	if id != t.self || left <= 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-t.over:
	case <-t.clock.After(left):
	}
}

func errLeadLost() error {
	return task.NewProblem(task.ErrNoLeader, "the leader changed, or did not answer in time, before the members were changed; try again (repeating is safe)", "")
}
