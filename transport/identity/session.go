package identity

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Session identifies one period of a node on the network, from a start or a change of address to the next. The counter only grows, and the
// node keeps it; the random part tells a copied data folder from its original. The highest session of a node is the one that counts.
type Session struct {
	Counter uint64
	Random  uint32
}

// Less orders sessions of one node.
func (s Session) Less(o Session) bool {
	return s.Compare(o) < 0
}

// Compare orders sessions of one node, for sorting.
func (s Session) Compare(o Session) int {
	return cmp.Or(cmp.Compare(s.Counter, o.Counter), cmp.Compare(s.Random, o.Random))
}

// IsZero reports whether this is no session at all.
func (s Session) IsZero() bool { return s == Session{} }

func (s Session) String() string { return fmt.Sprintf("%d-%08x", s.Counter, s.Random) }

// MarshalText writes a session as String does.
func (s Session) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText parses what MarshalText wrote.
func (s *Session) UnmarshalText(b []byte) (err error) {
	*s, err = ParseSession(string(b))
	return err
}

// ParseSession reads what String wrote.
func ParseSession(text string) (Session, error) {
	counter, random, ok := strings.Cut(text, "-")
	c, err1 := strconv.ParseUint(counter, 10, 64)
	r, err2 := strconv.ParseUint(random, 16, 32)
	if !ok || err1 != nil || err2 != nil {
		return Session{}, fmt.Errorf("session %q is not COUNTER-RANDOM", text)
	}
	return Session{Counter: c, Random: uint32(r)}, nil
}
