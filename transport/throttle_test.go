package transport_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// pair is a caller and a server in virtual time. Every address leads to the server.
type pair struct {
	net      *memnet.Network
	server   task.NodeID
	dialer   *transport.Dialer
	connects atomic.Int32
	hellos   atomic.Int32 // the handshakes that the caller has begun
	answers  atomic.Int32 // those that the server has begun to answer
	slowness atomic.Int64 // how long the server needs for an answer
}

func playPair(t *testing.T, play func(t *testing.T, p *pair)) {
	synctest.Test(t, func(t *testing.T) {
		l, clock := newLAN(t, "home"), memnet.NewClock()
		p := &pair{net: memnet.New()}
		t.Cleanup(p.net.Close)
		trustOf := func(name string) *transport.Trust {
			trust, err := transport.NewTrust(l.member(t, name), clock, nil)
			if err != nil {
				t.Fatal(err)
			}
			return trust
		}
		caller, server := trustOf("caller"), trustOf("server")
		p.server = server.Self()
		l.move(p.server, "server")
		port := slowListener{p.net.Host(p.server).Listen("tcp"), p}
		mux := transport.NewMux(transport.MuxConfig{Listener: port, Trust: server, Limits: transport.DefaultMuxLimits(), Clock: clock, Log: discard})
		go acceptAll(mux.Open(transport.ALPNRPC))
		go acceptAll(mux.Open(transport.ALPNRaft))
		background(t, mux.Run)
		p.dialer = &transport.Dialer{Trust: caller, Book: l, Clock: clock, Net: func(ctx context.Context, _ string) (net.Conn, error) {
			p.connects.Add(1)
			conn, err := p.net.Host(caller.Self()).Dial(ctx, p.server, "tcp")
			return &firstWrite{Conn: conn, before: func() { p.hellos.Add(1) }}, err
		}}
		play(t, p)
		p.net.Thaw(p.server)
		time.Sleep(time.Minute)
	})
}

func acceptAll(ln net.Listener) {
	for {
		if _, err := ln.Accept(); err != nil {
			return
		}
	}
}

type slowListener struct {
	net.Listener
	pair *pair
}

func (l slowListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return &firstWrite{Conn: conn, before: func() {
		l.pair.answers.Add(1)
		time.Sleep(time.Duration(l.pair.slowness.Load()))
	}}, err
}

type firstWrite struct {
	net.Conn
	before  func()
	written atomic.Bool
}

func (c *firstWrite) Write(b []byte) (int, error) {
	if !c.written.Swap(true) {
		c.before()
	}
	return c.Conn.Write(b)
}

// flood begins dials to n different addresses.
func (p *pair) flood(ctx context.Context, n int) {
	for i := range n {
		go p.dialer.DialAddr(ctx, fmt.Sprint(i), transport.ALPNRPC)
	}
	synctest.Wait()
}

// slowCaller is a connection whose owner needs some time for what it has first read.
type slowCaller struct {
	net.Conn
	needs  time.Duration
	writes int
}

func (c *slowCaller) Write(b []byte) (int, error) {
	c.writes++
	if c.writes == 2 {
		time.Sleep(c.needs)
	}
	return c.Conn.Write(b)
}

// A dial that is late only for lack of CPU time must not be given up, because the next one would cost as much.
func TestDialGoesOnOnceThePeerHasAnswered(t *testing.T) {
	playPair(t, func(t *testing.T, p *pair) {
		connect := p.dialer.Net
		p.dialer.Net = func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := connect(ctx, addr)
			return &slowCaller{Conn: conn, needs: transport.DialTimeout + time.Second}, err
		}
		if _, err := p.dialer.Dial(t.Context(), p.server, transport.ALPNRPC); err != nil {
			t.Error(err)
		}
	})
}

func TestHandshakesAreLimitedAtBothEndsAndRaftGoesFirst(t *testing.T) {
	playPair(t, func(t *testing.T, p *pair) {
		const slowness = 300 * time.Millisecond
		p.slowness.Store(int64(slowness))
		p.flood(t.Context(), 50)
		if p.hellos.Load() != transport.MaxHandshakes || p.answers.Load() != transport.MaxAnswers {
			t.Errorf("the caller has begun %d handshakes, and the server %d", p.hellos.Load(), p.answers.Load())
		}
		began := time.Now()
		_, err := p.dialer.Dial(t.Context(), p.server, transport.ALPNRaft)
		if err != nil || time.Since(began) > slowness {
			t.Errorf("Raft's dial has taken %v: %v", time.Since(began), err)
		}
	})
}

func TestSilentAddressIsDialledEverMoreRarely(t *testing.T) {
	playPair(t, func(t *testing.T, p *pair) {
		p.net.Freeze(p.server)
		var heldBack atomic.Int32
		dial := func() {
			_, err := p.dialer.Dial(t.Context(), p.server, transport.ALPNRPC)
			if errors.Is(err, transport.ErrHeldBack) {
				heldBack.Add(1)
			}
		}
		dial()
		for range 200 {
			go dial()
			time.Sleep(100 * time.Millisecond)
		}
		if p.connects.Load() > 10 || heldBack.Load() == 0 {
			t.Errorf("201 dials in 20 s have opened %d connections, and %d were held back", p.connects.Load(), heldBack.Load())
		}
		p.net.Thaw(p.server)
		if _, err := p.dialer.Dial(t.Context(), p.server, transport.ALPNRaft); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		_, err := p.dialer.Dial(t.Context(), p.server, transport.ALPNRPC)
		if err != nil || time.Since(began) > 0 {
			t.Errorf("after an answer, a dial takes %v: %v", time.Since(began), err)
		}
	})
}

func TestMemberStallsUntilAHandshakeSucceeds(t *testing.T) {
	playPair(t, func(t *testing.T, p *pair) {
		for _, slowness := range []time.Duration{0, 20 * time.Second, 0} {
			p.slowness.Store(int64(slowness))
			conn, err := p.dialer.Dial(transport.Urgent(t.Context()), p.server, transport.ALPNRPC)
			if err == nil {
				_ = conn.Close()
			}
			if got, want := p.dialer.Stalls(p.server), slowness > 0; got != want {
				t.Errorf("with answers after %s, Stalls is %t, want %t (dial: %v)", slowness, got, want, err)
			}
		}
	})
}
