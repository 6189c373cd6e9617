package transport_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// slowChain is a command on machine a, whose node passes the request on to b. b is behind a link of 0.5 Mbit/s with 5 % loss.
type slowChain struct {
	net     *memnet.Network
	command http.RoundTripper
}

// newSlowChain starts both nodes. b answers with the handler.
func newSlowChain(t *testing.T, answer func(context.Context) []byte) *slowChain {
	n, clock := memnet.New(), memnet.NewClock()
	n.Slow("b", 500_000/8, 0.05)
	ctx, stop := context.WithCancel(t.Context())
	var servers sync.WaitGroup
	calls, api := n.Host("b").Listen("rpc"), n.Host("a").Listen("api")
	servers.Go(func() {
		_ = transport.ServeCalls(ctx, calls, transport.HandlerFunc(func(ctx context.Context, _ task.NodeID, _ transport.Method, _ []byte) (any, error) {
			return &transport.APIReply{Body: answer(ctx)}, nil
		}), clock, discard)
	})
	peers := transport.NewClient(transport.ClientConfig{Self: "a", Dial: func(ctx context.Context, id task.NodeID) (net.Conn, error) {
		return n.Host("a").Dial(ctx, id, "rpc")
	}})
	node := &http.Server{Handler: transport.ReportProgress(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/plain")
		ctx, cancel := transport.WithStallTimeout(r.Context(), clock, 4*time.Second)
		defer cancel()
		var reply transport.APIReply
		if err := peers.Call(ctx, "b", transport.MethodAPI, &transport.APIRequest{}, &reply); err != nil {
			transport.WriteProblem(w, err)
			return
		}
		_, _ = w.Write(reply.Body)
	}), clock)}
	servers.Go(func() { _ = node.Serve(api) })
	t.Cleanup(func() {
		stop()
		peers.Close()
		_ = node.Close()
		n.Close()
		servers.Wait()
	})
	return &slowChain{n, &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return n.Host("a").Dial(ctx, "a", "api") }}}
}

// ask sends a request as a command does.
func (c *slowChain) ask(t *testing.T) (*http.Response, error) {
	ctx, cancel := transport.WithStallTimeout(t.Context(), memnet.NewClock(), 10*time.Second)
	t.Cleanup(cancel)
	return transport.NewAPIClient(c.command).Open(ctx, http.MethodGet, "/v1/x", "", nil)
}

// workFor reports progress for some time, as a leader does while it commits a long list.
func workFor(ctx context.Context, d time.Duration) {
	for began := time.Now(); time.Since(began) < d; time.Sleep(time.Second) {
		transport.Progress(ctx)
	}
}

func TestCommandOutwaitsLongWorkAndASlowAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 3 << 20
		c := newSlowChain(t, func(ctx context.Context) []byte {
			workFor(ctx, time.Minute)
			return make([]byte, size)
		})
		resp, err := c.ask(t)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if carried := c.net.Carried("b"); resp.Header.Get("Content-Type") != "text/plain" || carried < size || carried > size*11/10 {
			t.Errorf("%d bytes have passed for %d; %v", carried, size, resp.Header)
		}
	})
}

// This test uses HTTP/1, because the client of HTTP/2 holds a mutex while it writes, and virtual time then stands still.
func TestArrivalOfTheRequestIsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, clock := memnet.New(), memnet.NewClock()
		defer n.Close()
		n.Slow("b", 500_000/8, 0.05)
		node := &http.Server{Handler: transport.ReportProgress(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			size, _ := io.Copy(io.Discard, r.Body)
			fmt.Fprint(w, size)
		}), clock)}
		defer node.Close()
		go node.Serve(n.Host("b").Listen("api"))
		ctx, cancel := transport.WithStallTimeout(t.Context(), clock, 4*time.Second)
		defer cancel()
		conn := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return n.Host("a").Dial(ctx, "b", "api") }}
		size := 0
		if err := transport.NewAPIClient(conn).Post(ctx, "/v1/x", "", make([]byte, 3<<20), &size); err != nil || size != 3<<20 {
			t.Errorf("%d bytes have arrived: %v", size, err)
		}
	})
}

func TestCommandDoesNotOutwaitAPeerThatHasStopped(t *testing.T) {
	for working, limit := range map[time.Duration]time.Duration{0: 4 * time.Second, time.Minute: time.Minute + 15*time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			_, err := newSlowChain(t, func(ctx context.Context) []byte {
				workFor(ctx, working)
				<-ctx.Done()
				return nil
			}).ask(t)
			if took := time.Since(began); !errors.Is(err, task.ErrNoLeader) || took < working || took > limit {
				t.Errorf("%v after %s", err, took)
			}
		})
	}
}

func TestOtherClientsGetNoInterimResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSlowChain(t, func(context.Context) []byte { return make([]byte, 1<<20) })
		ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{Got1xxResponse: func(int, textproto.MIMEHeader) error {
			return errors.New("an interim response")
		}})
		if err := transport.NewAPIClient(c.command).Get(ctx, "/v1/x", nil); err != nil {
			t.Error(err)
		}
	})
}
