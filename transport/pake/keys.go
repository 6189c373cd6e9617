package pake

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha512"
	"errors"
	"fmt"
)

// ErrSealed means that a message cannot be decrypted: it was altered, or encrypted with another key or purpose label.
var ErrSealed = errors.New("pairing: the encrypted response was altered")

// Keys are the result of a key exchange. Verify the peer's proof with Check before using Seal or Open.
type Keys struct {
	// Proof is sent to the peer to prove knowledge of the pairing code.
	Proof []byte

	theirs []byte // the proof expected from the peer
	aead   cipher.AEAD
}

// newKeys derives an encryption key and two proofs from the session key. Each proof authenticates one side's key exchange message.
func newKeys(session, fromJoiner, fromLeader []byte, joiner bool) (*Keys, error) {
	joinerKey, err1 := hkdf.Key(sha512.New, session, nil, "lanjobs pairing/1 joiner's proof", sha512.Size)
	leaderKey, err2 := hkdf.Key(sha512.New, session, nil, "lanjobs pairing/1 leader's proof", sha512.Size)
	sealKey, err3 := hkdf.Key(sha512.New, session, nil, "lanjobs pairing/1 seal", 32)
	block, err := aes.NewCipher(sealKey)
	if err := cmp.Or(err1, err2, err3, err); err != nil {
		return nil, fmt.Errorf("pairing: %w", err)
	}
	k := &Keys{Proof: mac(joinerKey, fromJoiner), theirs: mac(leaderKey, fromLeader)}
	if !joiner {
		k.Proof, k.theirs = k.theirs, k.Proof
	}
	k.aead, err = cipher.NewGCMWithRandomNonce(block)
	return k, err
}

func mac(key, message []byte) []byte {
	h := hmac.New(sha512.New, key)
	h.Write(message)
	return h.Sum(nil)
}

// Check verifies the other side's proof in constant time. It returns ErrProof if the proof is wrong.
func (k *Keys) Check(proof []byte) error {
	if !hmac.Equal(proof, k.theirs) {
		return ErrProof
	}
	return nil
}

// Seal encrypts a secret for the peer. The purpose label is authenticated but not sent, so the peer must pass the same label to Open.
func (k *Keys) Seal(secret []byte, purpose string) []byte {
	return k.aead.Seal(nil, nil, secret, []byte(purpose))
}

// Open decrypts a message that the peer encrypted with Seal. It returns ErrSealed if authentication fails.
func (k *Keys) Open(sealed []byte, purpose string) ([]byte, error) {
	secret, err := k.aead.Open(nil, nil, sealed, []byte(purpose))
	if err != nil {
		return nil, ErrSealed
	}
	return secret, nil
}
