package admission

import (
	"context"
	"crypto/subtle"
	"fmt"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
	"lanjobs/transport/pake"
)

// maxTyped is how many typed codes are remembered, so that a repeated request does not count as another guess.
const maxTyped = 32

// Check tests a typed pairing code against all waiting machines, and returns the machine that proves to have it. A retry with the same
// request id returns the same result.
func (d *Desk) Check(ctx context.Context, code identity.PairCode, id task.RequestID) (*transport.PairingView, error) {
	select {
	case d.comparing <- struct{}{}:
		defer func() { <-d.comparing }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, t := range d.typed {
		if t.id == id {
			return d.outcome(t)
		}
	}
	d.dropExpired()
	if left := d.lockedUntil - d.Clock.Awake(); left > 0 {
		return nil, task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("pairing is locked for %s after %d wrong codes.", left.Round(time.Second), wrongCodes),
			"Check the code on the new machine and type it again later; it stays valid")
	}
	if len(d.waiting) == 0 {
		d.await(ctx, d.news.Changed(), arrivalWait)
	}
	t := typedCode{id: id}
	var silent []string
	var err error
	found := d.undecided(code)
	if found == nil {
		found, silent, err = d.compare(ctx, code)
	}
	switch {
	case err != nil:
		return nil, err
	case found != nil:
		t.pairing, d.wrong = found.pairing, 0
	default:
		t.err = d.wrongCode(code, silent)
	}
	if d.typed = append(d.typed, t); len(d.typed) > maxTyped {
		d.typed = d.typed[1:]
	}
	return d.outcome(t)
}

// undecided finds the applicant whose code was already confirmed and that waits for approval. The user may type the code again to choose
// another role. Callers hold mu.
func (d *Desk) undecided(code identity.PairCode) *applicant {
	for _, a := range d.waiting {
		if a.state == join.PairConfirmed && subtle.ConstantTimeCompare([]byte(a.code), []byte(code)) == 1 {
			return a
		}
	}
	return nil
}

// outcome returns the applicant that a typed code has matched, or the error that the code has caused. Callers hold mu.
func (d *Desk) outcome(t typedCode) (*transport.PairingView, error) {
	if t.err != nil {
		return nil, t.err
	}
	a, err := d.find(t.pairing)
	if err != nil {
		return nil, err
	}
	return new(a.view(d.Clock.Awake())), nil
}

// compare asks every waiting machine to prove that it has a code. It returns the machine that does, and the names of those that timed out.
// Callers hold mu; it is released while waiting.
func (d *Desk) compare(ctx context.Context, code identity.PairCode) (found *applicant, silent []string, err error) {
	_, ca, err := d.cluster()
	if err != nil {
		return nil, nil, err
	}
	asked := map[*applicant]*pake.Keys{}
	for _, a := range d.oldestFirst() {
		if a.state != join.PairWaiting {
			continue
		}
		own, keys, err := a.request.Answer(code, ca)
		if err != nil {
			d.drop(a, err.Error())
			continue
		}
		a.challenge(code, own, keys)
		asked[a] = keys
	}
	for end := d.Clock.Awake() + challengeWait; ; {
		pending := 0
		for a, keys := range asked {
			switch {
			case a.keys != keys:
			case a.state == join.PairConfirmed:
				found = a
			case a.state == join.PairChallenge:
				pending++
			}
		}
		left := end - d.Clock.Awake()
		if pending == 0 || left <= 0 || !d.await(ctx, d.news.Changed(), left) {
			break
		}
	}
	for a, keys := range asked {
		if a.keys == keys && a.state == join.PairChallenge {
			a.endRound() // a response that arrives after the timeout is ignored
			silent = append(silent, a.claim.Name)
		}
	}
	return found, silent, nil
}

// wrongCode counts a code that no waiting machine has, and returns the error for the person who typed it.
func (d *Desk) wrongCode(code identity.PairCode, silent []string) error {
	now := d.Clock.Awake()
	waiting := d.views()
	if len(waiting) > 0 {
		if d.wrong++; d.wrong >= wrongCodes {
			d.wrong, d.lockedUntil = 0, now+lockTime
		}
		d.Log.Warn("a pairing code was typed that no waiting machine has", "waiting", len(waiting), "in a row", d.wrong)
	}
	for _, a := range d.waiting {
		a.wrong++
		a.changed.Ring()
	}
	detail := fmt.Sprintf("no waiting machine has the code %s. A code has no I, L, O or U, works once, and lasts %d minutes.", code, int(join.PairLast.Minutes()))
	if len(waiting) == 0 {
		return task.NewProblem(task.ErrNotAllowed, detail, "No machine is waiting for approval. On the new machine, run: lanjobs join MACHINE, or lanjobs login MACHINE")
	}
	var names []string
	for _, v := range waiting {
		names = append(names, fmt.Sprintf("%s (%s), %s", v.Name, v.Address, time.Duration(v.AskedSeconds)*time.Second))
	}
	hint := "Waiting now: " + strings.Join(names, "; ") + ". "
	if len(silent) > 0 {
		hint += strings.Join(silent, " and ") + " did not answer in time: type the code again."
	} else {
		hint += "If the code is right and fresh, someone may be altering the traffic."
	}
	return task.NewProblem(task.ErrNotAllowed, detail, hint)
}
