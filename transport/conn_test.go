package transport

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
)

func pipeEnd() net.Conn {
	conn, _ := net.Pipe()
	return conn
}

func isOpen(conn net.Conn) bool { return conn.SetDeadline(time.Time{}) == nil }

func TestClosedConnectionsLeaveRoomInASet(t *testing.T) {
	set := ConnSet{max: 2, perPeer: 2}
	first := set.Track(pipeEnd(), "a")
	for range 10 {
		_ = set.Track(pipeEnd(), "a").Close()
	}
	second := set.Track(pipeEnd(), "b")
	if !isOpen(first) || len(set.open) != 2 {
		t.Fatalf("first connection open: %v; %d connections tracked", isOpen(first), len(set.open))
	}
	set.Track(pipeEnd(), "c")
	if isOpen(first) || !isOpen(second) {
		t.Error("the set must close exactly its oldest connection")
	}
}

func TestDialFirstClosesTheSlowerConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conns := map[string]net.Conn{"a": pipeEnd(), "b": pipeEnd()}
		_, addr, err := DialFirst(t.Context(), afterClock{}, []string{"a", "b"}, func(_ context.Context, addr string) (net.Conn, error) {
			time.Sleep(time.Second)
			return conns[addr], nil
		})
		time.Sleep(time.Second)
		if addr != "a" || err != nil || !isOpen(conns["a"]) || isOpen(conns["b"]) {
			t.Errorf("got %q, %v; a open: %v, b open: %v", addr, err, isOpen(conns["a"]), isOpen(conns["b"]))
		}
	})
}

type afterClock struct{ task.Clock }

func (afterClock) After(d time.Duration) <-chan time.Time { return time.After(d) }
