package discovery_test

import (
	"context"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/memnet"
)

// unheardBroadcasts and refusedStreams are how a machine fares whose only peer has a firewall like that of Windows.
type unheardBroadcasts struct{ net.PacketConn }

func (c unheardBroadcasts) WriteTo(b []byte, to net.Addr) (int, error) {
	if strings.Contains(to.String(), ".255:") {
		return len(b), nil
	}
	return c.PacketConn.WriteTo(b, to)
}

type refusedStreams struct{ net.Listener }

func (refusedStreams) DialAddr(context.Context, string) (net.Conn, error) {
	return nil, syscall.ECONNREFUSED
}

func TestMemberThatCannotBeDialledFindsOneThatMoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 2, func(g *gossiper) {
			if g.id == "node-1" {
				g.UDP, g.Streams = unheardBroadcasts{g.UDP}, refusedStreams{g.Streams}
			}
		})
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		all[0].setAddr("10.0.0.99")
		time.Sleep(2 * time.Minute)
		if got := all[1].book.Lookup(all[0].id); len(got) != 1 || got[0] != "10.0.0.99:7420" {
			t.Errorf("its address is %v", got)
		}
	})
}
