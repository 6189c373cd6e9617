package admission

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/names"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// Limits for machines that wait for approval. They are not authenticated, so they must not be able to use many resources.
const (
	maxApplicants        = 8
	maxApplicantsPerHost = 4
	// applicantSilence is how long an applicant may send no request before it is dropped.
	applicantSilence = 20 * time.Second
	// challengeWait is how long the waiting machines may take to answer to a typed code; it must end before a forwarded request does.
	challengeWait = 2500 * time.Millisecond
	// arrivalWait is how long a new leader waits for the previous leader's applicants to contact it.
	arrivalWait = 2 * time.Second
	// decideWithin is how long a person may think before saying yes.
	decideWithin = 2 * time.Minute
	// decidedKeep is how long a decision is kept for a machine that does not fetch it.
	decidedKeep = time.Minute
	// pairTokenTTL is how long a machine that was let in may take to join.
	pairTokenTTL = 5 * time.Minute
	// After wrongCodes wrong codes in a row pairing is locked for lockTime.
	wrongCodes = 5
	lockTime   = time.Minute
	// leadTick is how soon a waiting request notices that this node does not lead any more.
	leadTick = time.Second
)

// Desk is the leader's part of pairing: it knows who waits with a code. It keeps that in memory only, since each request of a waiting
// machine has all that the next leader must know.
type Desk struct {
	clock  task.Clock
	log    *slog.Logger // for approvals and refusals
	guests *slog.Logger // for unauthenticated requests; debug level and rate-limited
	ledger Ledger

	comparing chan struct{} // one typed code is compared at a time

	mu          sync.Mutex
	waiting     map[string]*applicant // by PairRequest.ID
	news        chan struct{}         // closed when any machine has said something new
	wrong       int                   // consecutive wrong codes
	lockedUntil time.Duration         // awake time
	typed       []typedCode           // recent codes, so that a repeated request does not count as another guess
}

// typedCode is the remembered result of checking a typed code.
type typedCode struct {
	id      task.RequestID
	pairing string
	err     error
}

func newDesk(c Config) *Desk {
	return &Desk{clock: c.Clock, log: c.Log, guests: transport.RateLimitedLog(c.Log, c.Clock), ledger: c.Ledger,
		waiting: map[string]*applicant{}, news: make(chan struct{}), comparing: make(chan struct{}, 1)}
}

var errNotLeading = task.NewProblem(task.ErrNoLeader, "this machine does not lead now", "")

// cluster returns the name of the cluster and the fingerprint of its authority.
func (d *Desk) cluster() (name string, ca identity.Fingerprint, err error) {
	d.ledger.Read(func(s *fsm.State) {
		name = s.Cluster.Name
		ca, err = identity.ClusterInfo{CACert: string(s.Cluster.CACert)}.Fingerprint()
	})
	return name, ca, err
}

// Ask answers a machine that wants to be let in. It holds the request until the applicant's state changes.
func (d *Desk) Ask(ctx context.Context, q join.PairRequest, remote string) (join.PairReply, error) {
	if !d.ledger.Leading() {
		return join.PairReply{}, errNotLeading
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if q.GiveUp {
		if a := d.waiting[q.ID]; a != nil && a.request.CSR == q.CSR {
			d.drop(a, "gave up")
		}
		return join.PairReply{}, nil
	}
	d.forget()
	a, isNew, err := d.enter(q, remote)
	if err != nil {
		return join.PairReply{}, err
	}
	if a.hear(q, d.clock.Awake()) {
		close(d.news)
		d.news = make(chan struct{})
	}
	if !isNew {
		d.hold(ctx, a, q)
	}
	reply := a.reply()
	reply.Cluster, _, _ = d.cluster()
	a.seen = d.clock.Awake()
	if !d.ledger.Leading() {
		return join.PairReply{}, errNotLeading
	}
	return reply, nil
}

// hold waits, with mu released meanwhile, until there is something to answer to q.
func (d *Desk) hold(ctx context.Context, a *applicant, q join.PairRequest) {
	a.held++
	defer func() { a.held-- }()
	wrong := a.wrong
	for end := d.clock.Awake() + join.PairHold; a.nothingFor(q, d.clock.Awake()) && a.wrong == wrong && d.ledger.Leading(); {
		left := end - d.clock.Awake()
		if left <= 0 || !d.await(ctx, a.changed, min(left, leadTick)) && ctx.Err() != nil {
			return
		}
	}
}

// await waits for a channel with mu released. It reports whether the channel was closed in time.
func (d *Desk) await(ctx context.Context, c <-chan struct{}, most time.Duration) bool {
	d.mu.Unlock()
	defer d.mu.Lock()
	timer := d.clock.NewTimer(most)
	defer timer.Stop()
	select {
	case <-c:
		return true
	case <-timer.C():
	case <-ctx.Done():
	}
	return false
}

// enter finds or adds the applicant of a request. A new applicant (isNew) must be answered at once.
func (d *Desk) enter(q join.PairRequest, remote string) (a *applicant, isNew bool, err error) {
	if a := d.waiting[q.ID]; a != nil {
		if a.request.CSR != q.CSR || string(a.request.Claim) != string(q.Claim) {
			return nil, false, task.NewProblem(task.ErrInvalid, "another machine waits under this id", "")
		}
		return a, false, nil
	}
	claim, err := q.ReadClaim()
	if err != nil {
		return nil, false, err
	}
	if err := d.mayAsk(claim); err != nil {
		return nil, false, err
	}
	if _, err := identity.CSRKeyHash(q.CSR); err != nil {
		return nil, false, err
	}
	if !d.makeRoom(remote) {
		return nil, false, task.NewProblem(task.ErrConflict, "too many machines wait to be let in already.", "On a member: lanjobs approve lists them. They are forgotten soon after they gave up")
	}
	now := d.clock.Awake()
	a = &applicant{claim: claim, remote: remote, since: now, seen: now, state: join.PairAgain, changed: make(chan struct{})}
	// A proof without our challenge is for the previous leader.
	a.request = join.PairRequest{ID: q.ID, Claim: q.Claim, CSR: q.CSR, Round: -1}
	d.waiting[q.ID] = a
	d.guests.Debug("a machine asks to be let in", "name", claim.Name, "asks for", cmp.Or(claim.Role, "join"), "remote", remote, "version", claim.Version)
	return a, true, nil
}

// makeRoom reports whether one more applicant from an address fits. If the list is full, it drops the oldest applicant of the address with
// the most, provided the new one's address has fewer. So two attackers cannot block the list. A dropped applicant retries with the same
// code. No applicant is dropped while its code is being compared.
func (d *Desk) makeRoom(remote string) bool {
	all, of := 0, map[string]int{}
	for _, a := range d.waiting {
		if a.open() {
			all++
			of[a.remote]++
		}
	}
	here := of[remote]
	if all < maxApplicants {
		return here < maxApplicantsPerHost
	}
	var out *applicant
	for _, a := range d.line() { // the longest first
		movable := a.state == join.PairWaiting || a.state == join.PairAgain
		if movable && of[a.remote] > max(here, 1) && (out == nil || of[a.remote] > of[out.remote]) {
			out = a
		}
	}
	if out == nil {
		return false
	}
	d.drop(out, "gave way to another address")
	return true
}

// mayAsk refuses an applicant early if its admission would fail after approval.
func (d *Desk) mayAsk(c join.PairClaim) (err error) {
	switch {
	case c.Role == "" && names.Clean(c.Name) != c.Name:
		return task.NewProblem(task.ErrInvalid, "the node name is not allowed: use a-z, 0-9 and -", "Give this machine another name: --node-name NAME")
	case c.Role == "":
		d.ledger.Read(func(s *fsm.State) { err = nameFree(s, task.NodeInfo{ID: c.Node, Name: c.Name}) })
		return err
	case !fsm.Role(c.Role).Valid():
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("there is no role %q here: viewer, operator or admin", c.Role), "")
	}
	return nil
}

func (d *Desk) drop(a *applicant, why string) {
	delete(d.waiting, a.request.ID)
	a.change()
	d.guests.Debug("a machine waits no longer", "name", a.claim.Name, "remote", a.remote, "reason", why)
}

// forget drops machines that have gone, and decisions that were not fetched in time. Callers hold mu.
func (d *Desk) forget() {
	now := d.clock.Awake()
	for _, a := range d.waiting {
		switch {
		case a.state == join.PairConfirmed && now-a.decided > decideWithin:
			a.endRound()
		case a.decidedFor(now) > decidedKeep && a.held == 0:
			d.drop(a, "decided")
		case a.held == 0 && now-a.seen > applicantSilence:
			d.drop(a, "silent")
		case a.open() && now-a.since > join.PairLast:
			d.drop(a, "expired")
		}
	}
}

// Waiting lists the machines that wait, the longest first.
func (d *Desk) Waiting() []transport.PairingView {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forget()
	return d.views()
}

func (d *Desk) views() []transport.PairingView {
	out := []transport.PairingView{}
	for _, a := range d.line() {
		if a.open() {
			out = append(out, a.view(d.clock.Awake()))
		}
	}
	return out
}

// line is everybody who waits, in the order in which they came.
func (d *Desk) line() []*applicant {
	all := make([]*applicant, 0, len(d.waiting))
	for _, a := range d.waiting {
		all = append(all, a)
	}
	slices.SortFunc(all, func(a, b *applicant) int {
		return cmp.Or(cmp.Compare(a.since, b.since), cmp.Compare(a.request.ID, b.request.ID))
	})
	return all
}

// find returns the applicant whose code was typed, by the id that the person got.
func (d *Desk) find(pairing string) (*applicant, error) {
	d.forget()
	for _, a := range d.waiting {
		if a.pairing == pairing && pairing != "" {
			return a, nil
		}
	}
	return nil, task.NewProblem(task.ErrNotFound, "this machine does not wait any more, or the leader has changed.", "If it still shows its code: lanjobs approve CODE")
}
