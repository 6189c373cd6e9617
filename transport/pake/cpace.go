package pake

import (
	"crypto/rand"
	"crypto/sha512"
	"encoding/binary"
	"errors"

	"github.com/gtank/ristretto255"
)

// The domain separation strings that the CPace specification defines for this cipher suite.
const (
	dsi      = "CPaceRistretto255"
	dsiKey   = dsi + "_ISK"
	hashSize = sha512.BlockSize // the CPace specification calls this s_in_bytes
)

// ShareBytes is the length of a public Diffie-Hellman key share.
const ShareBytes = 32

// ErrShare means that the peer's key share is not a valid group element, or is the identity element, which would make the key
// predictable.
var ErrShare = errors.New("pairing: the peer's key share is invalid")

// lvCat concatenates byte strings, each prefixed with its length in LEB128, so that the encoding is unambiguous.
func lvCat(texts ...[]byte) (out []byte) {
	for _, t := range texts {
		out = append(binary.AppendUvarint(out, uint64(len(t))), t...)
	}
	return out
}

// generatorString returns the input from which CPace derives its group generator. Padding fills the first hash block, so that the hashing
// time does not reveal the length of the code.
func generatorString(code, channel, session []byte) []byte {
	pad := max(0, hashSize-1-len(lvCat(code))-len(lvCat([]byte(dsi))))
	return lvCat([]byte(dsi), code, make([]byte, pad), channel, session)
}

func generator(code, channel, session []byte) *ristretto255.Element {
	sum := sha512.Sum512(generatorString(code, channel, session))
	return ristretto255.NewElement().FromUniformBytes(sum[:])
}

// newScalar returns a uniformly random, non-zero secret scalar.
func newScalar() *ristretto255.Scalar {
	for {
		var seed [64]byte
		_, _ = rand.Read(seed[:]) // crypto/rand never returns an error
		s := ristretto255.NewScalar().FromUniformBytes(seed[:])
		if s.Equal(ristretto255.NewScalar().Zero()) == 0 {
			return s
		}
	}
}

func shareOf(secret *ristretto255.Scalar, g *ristretto255.Element) []byte {
	return ristretto255.NewElement().ScalarMult(secret, g).Encode(nil)
}

// sharedPoint computes the Diffie-Hellman secret (scalar_mult_vfy in the CPace specification). It returns ErrShare if the peer's share is
// invalid or the result is the identity element.
func sharedPoint(secret *ristretto255.Scalar, share []byte) ([]byte, error) {
	theirs := ristretto255.NewElement()
	if len(share) != ShareBytes || theirs.Decode(share) != nil {
		return nil, ErrShare
	}
	point := ristretto255.NewElement().ScalarMult(secret, theirs)
	if point.Equal(ristretto255.NewElement().Zero()) == 1 {
		return nil, ErrShare
	}
	return point.Encode(nil), nil
}

// sessionKey derives CPace's intermediate session key (ISK) from the shared point and the messages of both sides.
func sessionKey(session, point, shareA, adA, shareB, adB []byte) []byte {
	sum := sha512.Sum512(lvCat([]byte(dsiKey), session, point, shareA, adA, shareB, adB))
	return sum[:]
}
