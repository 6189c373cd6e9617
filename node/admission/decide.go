package admission

import (
	"cmp"
	"context"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// Approve admits the machine or person whose code was typed. Calling it again is harmless.
func (d *Desk) Approve(ctx context.Context, pairing string, b transport.PairDecision, by string) (*transport.PairingView, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	a, err := d.find(pairing)
	if err != nil {
		return nil, err
	}
	if err := checkDecision(a, b); err != nil {
		return nil, err
	}
	if a.state == join.PairConfirmed {
		if err := d.grant(ctx, a, b, by); err != nil {
			return nil, err
		}
	}
	if a.state != join.PairApproved {
		return nil, task.NewProblem(task.ErrConflict, a.claim.Name+" was refused meanwhile.", "")
	}
	return new(a.view(d.Clock.Awake())), nil
}

// checkDecision refuses an approval with a role for a machine, or without one for a person. The approver expected the other kind of applicant.
func checkDecision(a *applicant, b transport.PairDecision) error {
	switch {
	case a.claim.Role == "" && b.Role != "":
		return task.NewProblem(task.ErrInvalid, a.claim.Name+" is a machine that wants to join: it becomes a worker or a voter.", "lanjobs approve CODE --role worker")
	case a.claim.Role != "" && (b.Worker || !fsm.Role(b.Role).Valid()):
		return task.NewProblem(task.ErrInvalid, a.claim.Name+" wants to log in, so a role is needed: viewer, operator or admin.",
			"lanjobs approve CODE --role "+a.claim.Role)
	}
	return nil
}

// grant creates a join or login token for one applicant and encrypts it. Callers hold mu; it is released while the token is committed.
func (d *Desk) grant(ctx context.Context, a *applicant, b transport.PairDecision, by string) error {
	name, ca, err := d.cluster()
	if err != nil {
		return err
	}
	keys := a.keys
	key, err := identity.CSRKeyHash(a.request.CSR)
	if err != nil {
		return err
	}
	token := identity.NewJoinToken(ca)
	hash := identity.HashSecret(token.Secret)
	c := &fsm.CreateToken{ID: pairTokenID(hash, a.claim.Name, a.claim.Node, key), Hash: hash, TTL: task.MillisOf(pairTokenTTL), Uses: 1, Worker: b.Worker, Role: fsm.Role(b.Role), By: by}
	d.mu.Unlock()
	err = d.commit(ctx, c)
	d.mu.Lock()
	if err != nil {
		return err
	}
	if a.state != join.PairConfirmed || a.keys != keys {
		return nil // another request approved or refused the applicant while mu was released
	}
	if a.sealed, err = (join.PairGrant{Token: token.String(), By: by, Cluster: name, Role: b.Role}).Seal(keys); err != nil {
		return err
	}
	a.granted = b.Role
	d.decide(a, join.PairApproved, by)
	return nil
}

// Refuse rejects the machine or person whose code was typed.
func (d *Desk) Refuse(pairing, by string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	a, err := d.find(pairing)
	if err != nil {
		return err
	}
	if a.state == join.PairApproved {
		remove := "Remove it: lanjobs node rm " + a.claim.Name
		if a.claim.Role != "" {
			remove = "Remove the access: lanjobs client rm " + a.claim.Name
		}
		return task.NewProblem(task.ErrConflict, a.claim.Name+" was let in meanwhile.", remove)
	}
	d.decide(a, join.PairRefused, by)
	return nil
}

func (d *Desk) decide(a *applicant, s join.PairState, by string) {
	a.state, a.by, a.decided = s, by, d.Clock.Awake()
	a.changed.Ring()
	d.Log.Info("pairing approved or refused", "name", a.claim.Name, "asks for", cmp.Or(a.claim.Role, "join"), "gets", a.granted, "remote", a.remote, "decision", string(s), "by", by)
}
