package transfer

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// download makes machine b fetch a new file from machine a, in one request.
func (l *lan) download() error {
	content := strings.Repeat(rand.Text(), 400)
	return l.machines["b"].fetcher.download(l.t.Context(), "a", []task.File{l.store("small", content, "a")}, &meter{}, nil)
}

func TestConnectionStaysOpenForAMoment(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		for range 5 {
			check(t, l.download())
			time.Sleep(keepIdleFor / 2)
		}
		l.offer()
		l.gets("b")
		check(t, l.download())
		if n := l.dials.Load(); n != 1 {
			t.Errorf("downloads that follow each other took %d connections, want 1", n)
		}
		time.Sleep(keepIdleFor + time.Second)
		check(t, l.download())
		if n := l.dials.Load(); n != 2 {
			t.Errorf("after a pause there were %d connections in all, want 2", n)
		}
	})
}

// deadConn is a connection whose other end may have gone without notice.
type deadConn struct {
	net.Conn
	write func(net.Conn, []byte) (int, error)
	dead  *atomic.Bool
}

func (c deadConn) Write(b []byte) (int, error) {
	if c.dead.Load() {
		return c.write(c.Conn, b)
	}
	return c.Conn.Write(b)
}

func TestDeadKeptConnectionIsReplaced(t *testing.T) {
	for name, c := range map[string]struct {
		write func(net.Conn, []byte) (int, error)
		most  time.Duration
	}{
		"sleep":   {func(_ net.Conn, b []byte) (int, error) { return len(b), nil }, keptAnswerWait + time.Second},
		"restart": {func(conn net.Conn, b []byte) (int, error) { return len(b), conn.Close() }, time.Second},
	} {
		onLAN(t, "ab", func(t *testing.T, l *lan) {
			b := l.machines["b"].cluster
			dial := b.Dial
			var dead atomic.Bool
			b.Dial = func(ctx context.Context, id task.NodeID) (net.Conn, error) {
				conn, err := dial(ctx, id)
				return deadConn{conn, c.write, &dead}, err
			}
			check(t, l.download())
			b.Dial = dial
			dead.Store(true)
			began := time.Now()
			if err := l.download(); err != nil || time.Since(began) > c.most {
				t.Errorf("after a %s the download took %s, want at most %s: %v", name, time.Since(began), c.most, err)
			}
		})
	}
}

// A removal closes the machine's connections and refuses new ones (transport.Trust). No request may get past that.
func TestRemovedMachineLosesItsKeptConnection(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		b := l.machines["b"].cluster
		dial := b.Dial
		var open transport.ConnSet
		b.Dial = func(ctx context.Context, id task.NodeID) (net.Conn, error) {
			conn, err := dial(ctx, id)
			return open.Track(conn, id), err
		}
		check(t, l.download())
		b.Dial = func(context.Context, task.NodeID) (net.Conn, error) { return nil, transport.ErrRemoved }
		check(t, l.download())
		open.CloseNode("a")
		if err := l.download(); !errors.Is(err, transport.ErrRemoved) {
			t.Errorf("got %v, want the refusal of a removed machine", err)
		}
	})
}
