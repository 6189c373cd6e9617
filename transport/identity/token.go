package identity

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base32"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// A join token has the form LJ1-<pin>-<secret><check>. The pin is 128 bits of the CA fingerprint, which lets the joining machine verify the
// cluster before it sends the secret. The secret is 128 random bits, and the cluster stores only its hash. The 20 check bits detect typing
// errors.
const (
	tokenPrefix = "LJ1-"
	pinBytes    = 16
	tokenChars  = 26 // the length of 16 bytes encoded in base 32
	checkChars  = 4
	tokenLength = len(tokenPrefix) + tokenChars + 1 + tokenChars + checkChars
)

// tokenAlphabet is Crockford's base 32 alphabet, which is case-insensitive and omits I, L, O and U.
const tokenAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

var tokenEncoding = base32.NewEncoding(tokenAlphabet).WithPadding(base32.NoPadding)

// randomText returns n random bytes, encoded in the alphabet of tokens.
func randomText(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // crypto/rand never returns an error
	return tokenEncoding.EncodeToString(b)
}

// JoinToken has the parts of a join token.
type JoinToken struct {
	Pin    [pinBytes]byte // the first bytes of the fingerprint of the cluster's certificate authority
	Secret string         // the random secret that the joining machine sends to the cluster
}

// NewJoinToken generates a join token for the cluster with the given CA fingerprint.
func NewJoinToken(ca Fingerprint) JoinToken {
	return JoinToken{Pin: [pinBytes]byte(ca[:pinBytes]), Secret: randomText(16)}
}

// String returns the token in the form that users copy. The result is secret and must not be logged.
func (t JoinToken) String() string {
	body := tokenPrefix + tokenEncoding.EncodeToString(t.Pin[:]) + "-" + t.Secret
	return body + checkCharacters(body)
}

// Matches reports whether the token was created for the cluster with the given CA fingerprint.
func (t JoinToken) Matches(ca Fingerprint) bool {
	return subtle.ConstantTimeCompare(t.Pin[:], ca[:pinBytes]) == 1
}

// Prefix returns the first hexadecimal digits of the CA fingerprint in the token.
func (t JoinToken) Prefix() string { return hex.EncodeToString(t.Pin[:prefixBytes]) }

// checkCharacters returns the check characters that detect typing errors in a token.
func checkCharacters(body string) string {
	sum := sha256.Sum256([]byte(body))
	return tokenEncoding.EncodeToString(sum[:])[:checkChars]
}

// ParseJoinToken parses a join token, ignoring case and surrounding white space. The error is a *task.Problem that never contains the secret.
func ParseJoinToken(text string) (JoinToken, error) {
	text = strings.TrimSpace(text)
	wrong := func(format string, args ...any) (JoinToken, error) {
		return JoinToken{}, task.NewProblem(task.ErrInvalid, fmt.Sprintf(format, args...), "On a member: "+paste.Command("lanjobs token create"))
	}
	if text == "" {
		return wrong("the join token is empty.")
	}
	if strings.ContainsFunc(text, unicode.IsSpace) {
		return wrong("the join token contains a space or line break: pass it as one word.")
	}
	text = normalizeToken(text)
	switch {
	case !strings.HasPrefix(text, normalizeToken(tokenPrefix)):
		return wrong("this is not a join token: a token begins with %s and has %d characters.", tokenPrefix, tokenLength)
	case len(text) < tokenLength:
		return wrong("the join token is cut off: %d characters of %d.", len(text), tokenLength)
	case len(text) > tokenLength:
		return wrong("the join token is too long: %d characters instead of %d.", len(text), tokenLength)
	}
	body, check := text[len(tokenPrefix):tokenLength-checkChars], text[tokenLength-checkChars:]
	pin, secret, ok := strings.Cut(body, "-")
	raw, err := tokenEncoding.DecodeString(pin)
	_, err2 := tokenEncoding.DecodeString(secret)
	t := JoinToken{Secret: secret}
	if ok && err == nil && err2 == nil && len(pin) == tokenChars && len(secret) == tokenChars {
		copy(t.Pin[:], raw)
		if checkCharacters(tokenPrefix+body) == check {
			return t, nil
		}
	}
	return wrong("the join token has a typing error in it.")
}

// normalizeToken converts a typed token to upper case, and replaces I and L with 1 and O with 0. This also turns the prefix LJ1- into 1J1-.
func normalizeToken(s string) string {
	return strings.NewReplacer("I", "1", "L", "1", "O", "0").Replace(strings.ToUpper(s))
}

// HashSecret returns the hash that the cluster stores for a token. Comparing hashes leaks nothing about the secret through timing. A plain
// hash is enough for 128 random bits.
func HashSecret(secret string) []byte {
	sum := sha256.Sum256([]byte("lanjobs join token\x00" + secret))
	return sum[:]
}

// PairCode is the short code that a joining machine displays and a user types on a member. It has 40 random bits and is stored without the
// hyphen. The joining machine never sends it over the network (see package pake).
type PairCode string

const pairCodeChars = 8

// NewPairCode generates a random pairing code.
func NewPairCode() PairCode { return PairCode(randomText(5)) }

// String formats the pairing code for display, as in K7QF-2M9X.
func (c PairCode) String() string {
	if len(c) != pairCodeChars {
		return string(c)
	}
	return string(c[:4]) + "-" + string(c[4:])
}

// ParsePairCode parses a typed pairing code. It ignores case, hyphens and spaces, and reads I and L as 1 and O as 0. The error is a
// *task.Problem.
func ParsePairCode(text string) (PairCode, error) {
	plain := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Pd, r) || r == '_' || r == '.' {
			return -1
		}
		return r
	}, text)
	plain = normalizeToken(plain)
	wrong := func(why string) (PairCode, error) {
		return "", task.NewProblem(task.ErrInvalid, fmt.Sprintf("%.40q is not a pairing code: %s.", text, why),
			"Type the 8 letters and digits that the joining machine shows, as in K7QF-2M9X. To list waiting machines: "+paste.Command("lanjobs approve"))
	}
	if n := len([]rune(plain)); n != pairCodeChars {
		return wrong(fmt.Sprintf("it has %d characters, not %d", n, pairCodeChars))
	}
	for _, r := range plain {
		if !strings.ContainsRune(tokenAlphabet, r) {
			return wrong(fmt.Sprintf("codes never contain %c", r))
		}
	}
	return PairCode(plain), nil
}

// HasIssued reports whether a token, as a user has typed it, is one of this cluster. The token may no longer be valid.
func (c ClusterInfo) HasIssued(token string) bool {
	parsed, err := ParseJoinToken(token)
	if err != nil {
		return false
	}
	authority, err := c.Fingerprint()
	return err == nil && parsed.Matches(authority)
}
