package discovery

import (
	"errors"
	"net/netip"
	"strings"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// maxMeta is the size of a node's gossip metadata; memberlist panics above 512, and each round of gossip carries it.
const (
	maxMeta        = 300
	maxMetaName    = 63
	maxMetaVersion = 32
)

// nodeMeta is a node's gossip metadata. Its id and session are not included, because they form its memberlist name.
type nodeMeta struct {
	About
	Addrs []netip.AddrPort
}

// encode writes at most maxMeta bytes, whatever is in it.
func (m nodeMeta) encode() []byte {
	m.Name, m.Version = cutText(m.Name, maxMetaName), cutText(m.Version, maxMetaVersion)
	addrs := m.Addrs[:min(len(m.Addrs), MaxAddrs)]
	m.Addrs = nil
	for _, a := range addrs {
		m.Addrs = append(m.Addrs, netip.AddrPortFrom(a.Addr().WithZone(""), a.Port()))
	}
	b, _ := transport.Encode(m) // plain fields: never fails
	return b
}

func cutText(s string, n int) string { return strings.ToValidUTF8(s[:min(len(s), n)], "") }

var errBadMeta = errors.New("gossip metadata not understood")

func decodeMeta(b []byte) (m nodeMeta, err error) {
	if len(b) > maxMeta {
		return m, errBadMeta
	}
	err = transport.Decode(b, &m)
	m.Addrs = m.Addrs[:min(len(m.Addrs), MaxAddrs)]
	return m, err
}

// gossipName is the name under which a session is known to memberlist. It includes the session, because memberlist refuses a known name at
// a new address for at least 40 s.
func gossipName(id task.NodeID, s identity.Session) string { return string(id) + "/" + s.String() }

// parseGossipName splits a gossipName into node id and session. It returns false for an invalid name.
func parseGossipName(name string) (task.NodeID, identity.Session, bool) {
	id, text, ok := strings.Cut(name, "/")
	if !ok || id == "" {
		return "", identity.Session{}, false
	}
	s, err := identity.ParseSession(text)
	return task.NodeID(id), s, err == nil
}
