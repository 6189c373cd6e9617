package admission

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"time"

	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
	"lanjobs/transport/pake"
)

// applicant is a machine, or a person at one, that waits for its code to be typed. The desk's mu guards it.
//
//	again ─ a fresh share ─> waiting ─ a code is typed ─> challenge ─ right proof ─> confirmed ─ a person ─> approved, refused
//	  ^                                                       │
//	  └────────── wrong proof, none in time, or a share for another round (then waiting at once)
type applicant struct {
	request join.PairRequest // Round and Share are the newest; a share is compared with one code only
	claim   join.PairClaim
	remote  string
	since   time.Duration // awake time of the first request
	seen    time.Duration // awake time of the last reply to the applicant
	held    int           // number of its requests that are waiting for a change

	state   join.PairState
	own     []byte            // our share of the challenge
	keys    *pake.Keys        // of the challenge; proven once state is confirmed
	code    identity.PairCode // that was typed, once state is confirmed
	pairing string            // the id by which the person who typed the code decides
	told    bool              // the machine knows that its code was typed
	decided time.Duration
	by      string
	sealed  []byte
	granted string // the role that a person was given
	wrong   int    // see PairReply

	changed chan struct{} // closed when there is something to answer
}

// change wakes the applicant's waiting requests.
func (a *applicant) change() {
	close(a.changed)
	a.changed = make(chan struct{})
}

// open reports whether nobody has decided yet.
func (a *applicant) open() bool {
	return a.state != join.PairApproved && a.state != join.PairRefused
}

// decidedFor returns how long ago somebody decided; 0 if nobody has.
func (a *applicant) decidedFor(now time.Duration) time.Duration {
	if a.open() {
		return 0
	}
	return now - a.decided
}

// hear reads a new share, or the answer to a challenge, from an applicant's request. It reports whether the state changed.
func (a *applicant) hear(q join.PairRequest, now time.Duration) (news bool) {
	switch {
	case !a.open():
		return false
	case q.Round > a.request.Round && q.Proof == nil:
		// The applicant's code did not match the challenge, or this is its first share at this leader.
		a.request.Round, a.request.Share = q.Round, bytes.Clone(q.Share)
		a.restart(join.PairWaiting)
	case a.state == join.PairChallenge && q.Round == a.request.Round && q.Proof != nil:
		if a.keys.Check(q.Proof) != nil {
			a.endRound()
			break
		}
		a.state, a.pairing, a.decided = join.PairConfirmed, newPairingID(), now
	default:
		return false
	}
	a.change()
	return true
}

// challenge asks the machine to prove that it has the code from which keys were made.
func (a *applicant) challenge(code identity.PairCode, own []byte, keys *pake.Keys) {
	a.state, a.code, a.own, a.keys = join.PairChallenge, code, own, keys
	a.change()
}

// endRound asks for a fresh share: one that was compared with a code is not used again.
func (a *applicant) endRound() {
	a.restart(join.PairAgain)
	a.change()
}

// restart forgets the results of the last round.
func (a *applicant) restart(s join.PairState) {
	a.state, a.code, a.own, a.keys, a.pairing, a.told = s, "", nil, nil, "", false
}

// quickDecision delays telling a machine that its code was typed, because with "approve --yes" the approval follows at once.
const quickDecision = time.Second

// nothingFor reports whether a request must wait because the applicant's state has not changed.
func (a *applicant) nothingFor(q join.PairRequest, now time.Duration) bool {
	switch a.state {
	case join.PairWaiting:
		return q.Round == a.request.Round
	case join.PairConfirmed:
		return a.told || now-a.decided < quickDecision
	}
	return false
}

// reply returns the applicant's current state as a reply to its request.
func (a *applicant) reply() join.PairReply {
	r := join.PairReply{State: a.state, Round: a.request.Round, By: a.by, Wrong: a.wrong}
	switch a.state {
	case join.PairChallenge:
		r.Share, r.Proof = a.own, a.keys.Proof
	case join.PairConfirmed:
		a.told = true
	case join.PairApproved:
		r.Sealed = a.sealed
	}
	return r
}

// view is what a person sees of an applicant. It has no code: the leader does not know it.
func (a *applicant) view(now time.Duration) transport.PairingView {
	role := a.claim.Role
	if a.granted != "" {
		role = a.granted
	}
	return transport.PairingView{ID: a.pairing, Role: role, Node: a.claim.Node, Name: a.claim.Name, OS: a.claim.OS, Arch: a.claim.Arch, Version: a.claim.Version,
		Address: a.remote, AskedSeconds: (now - a.since).Round(time.Second).Seconds(), Worker: a.claim.Worker}
}

func newPairingID() string {
	b := make([]byte, 8)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}
