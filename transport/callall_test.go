package transport_test

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// Gossip may tell of a node's start while a ping is on its way. A missed ping would cost that node its vote for a minute.
func TestPingThatTheCallerCutsOffIsNoSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		defer network.Close()
		clock := memnet.NewClock()
		dial := func(ctx context.Context, id task.NodeID) (net.Conn, error) {
			return network.Host("a").Dial(ctx, id, "rpc")
		}
		client := transport.NewClient(transport.ClientConfig{Self: "a", Dial: dial})
		defer client.Close()

		var pings atomic.Int64
		answer := transport.HandlerFunc(func(ctx context.Context, _ task.NodeID, _ transport.Method, _ []byte) (any, error) {
			if pings.Add(1) == 1 {
				client.DropPeer("b")
				<-ctx.Done()
			}
			return &transport.PingReply{}, nil
		})
		listener := network.Host("b").Listen("rpc")
		ctx, stop := context.WithCancel(t.Context())
		var server sync.WaitGroup
		defer server.Wait()
		defer stop()
		server.Go(func() { _ = transport.ServeCalls(ctx, listener, answer, clock, discard) })

		replies := transport.PingAll(ctx, client, clock, time.Second, []task.NodeID{"b"})
		if replies["b"] == nil {
			t.Error("b counts as silent")
		}
	})
}
