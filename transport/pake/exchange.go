package pake

import (
	"bytes"
	"errors"

	"github.com/gtank/ristretto255"
)

// Terms are the inputs of a key exchange that must be equal on both sides.
type Terms struct {
	Code    []byte // the pairing code in its normalised form
	Channel []byte // identifies the two parties; each side computes it independently
	Session []byte // a public id that is unique to this key exchange
}

// Channel returns the identifier of the two parties of a key exchange, built from the hashes of the joiner's public key and the cluster's CA
// certificate.
func Channel(protocol string, joinerKey, authority []byte) []byte {
	return lvCat([]byte(protocol), joinerKey, authority)
}

// ErrSpent means that Finish was called twice for one key exchange. Each exchange allows only one guess of the pairing code.
var ErrSpent = errors.New("pairing: this key exchange has already been used")

// ErrProof means that the two sides derived different keys. Either the pairing code was mistyped or an attacker altered the messages.
var ErrProof = errors.New("pairing: the peer failed to prove that it knows the code")

// Start is the joining machine's state in a key exchange while it waits for the leader's answer. It can be finished only once.
type Start struct {
	Share []byte // the public key share to send to the leader

	terms  Terms
	claim  []byte
	secret *ristretto255.Scalar
}

// NewStart begins a key exchange on the joining machine. claim describes that machine to the leader. The exchange authenticates the
// claim, so it fails if the claim is altered in transit.
func NewStart(t Terms, claim []byte) *Start { return newStart(t, claim, newScalar()) }

func newStart(t Terms, claim []byte, secret *ristretto255.Scalar) *Start {
	return &Start{Share: shareOf(secret, generator(t.Code, t.Channel, t.Session)), terms: t, claim: claim, secret: secret}
}

// Finish verifies the leader's answer and returns the keys. Its errors are ErrShare, ErrProof and ErrSpent.
func (s *Start) Finish(share, proof []byte) (*Keys, error) {
	if s.secret == nil {
		return nil, ErrSpent
	}
	secret := s.secret
	s.secret = nil // discard the secret even on failure, or an attacker could try a second code
	if bytes.Equal(share, s.Share) {
		return nil, ErrShare // the peer reflected this side's own key share
	}
	point, err := sharedPoint(secret, share)
	if err != nil {
		return nil, err
	}
	k, err := newKeys(sessionKey(s.terms.Session, point, s.Share, s.claim, share, nil), lvCat(s.Share, s.claim), lvCat(share, nil), true)
	if err != nil {
		return nil, err
	}
	return k, k.Check(proof)
}

// Answer runs the leader's side of a key exchange and returns its public key share and the session keys. Send the share and Keys.Proof
// to the joining machine, and verify that machine's proof before using the keys.
func Answer(t Terms, share, claim []byte) (own []byte, k *Keys, err error) {
	return answer(t, share, claim, newScalar())
}

func answer(t Terms, share, claim []byte, secret *ristretto255.Scalar) ([]byte, *Keys, error) {
	own := shareOf(secret, generator(t.Code, t.Channel, t.Session))
	point, err := sharedPoint(secret, share)
	if err != nil {
		return nil, nil, err
	}
	k, err := newKeys(sessionKey(t.Session, point, share, claim, own, nil), lvCat(share, claim), lvCat(own, nil), false)
	return own, k, err
}
