package identity

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Session identifies one run of gossip on a node. Each restart or change of address begins a session with a higher counter, which
// supersedes the earlier ones. The random part distinguishes a copied data folder from its original.
type Session struct {
	Counter uint64
	Random  uint32
}

// Less reports whether gossip session s is older than o.
func (s Session) Less(o Session) bool {
	return s.Compare(o) < 0
}

// Compare orders the gossip sessions of a node from oldest to newest.
func (s Session) Compare(o Session) int {
	return cmp.Or(cmp.Compare(s.Counter, o.Counter), cmp.Compare(s.Random, o.Random))
}

func (s Session) String() string { return fmt.Sprintf("%d-%08x", s.Counter, s.Random) }

// MarshalText implements encoding.TextMarshaler.
func (s Session) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Session) UnmarshalText(b []byte) (err error) {
	*s, err = ParseSession(string(b))
	return err
}

// ParseSession parses the id of a gossip session, which has the form COUNTER-RANDOM.
func ParseSession(text string) (Session, error) {
	counter, random, ok := strings.Cut(text, "-")
	c, err1 := strconv.ParseUint(counter, 10, 64)
	r, err2 := strconv.ParseUint(random, 16, 32)
	if !ok || err1 != nil || err2 != nil {
		return Session{}, fmt.Errorf("gossip session id %q does not have the form COUNTER-RANDOM", text)
	}
	return Session{Counter: c, Random: uint32(r)}, nil
}
