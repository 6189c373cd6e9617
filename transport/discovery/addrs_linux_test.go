package discovery_test

import (
	"context"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// The other end may be an older version, so the limit of either end must hold for both directions.
func TestOneEndLimitsTheSegmentsOfBoth(t *testing.T) {
	limited, udp, err := discovery.ListenPort(t.Context(), netip.MustParseAddrPort("127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	defer limited.Close()
	defer udp.Close()
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	dialPlain := func(_ context.Context, addr string) (net.Conn, error) { return net.Dial("tcp", addr) }

	for listener, dial := range map[net.Listener]transport.NetDial{limited: dialPlain, plain: transport.DialTCP} {
		dialled, err := dial(t.Context(), listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer dialled.Close()
		accepted, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer accepted.Close()
		if got := max(segmentSize(t, dialled), segmentSize(t, accepted)); got > transport.MaxSegment {
			t.Errorf("the listener has the limit: %v; got segments of %d bytes, want at most %d", listener == limited, got, transport.MaxSegment)
		}
	}
}

// Before Linux 6.17, a Multipath TCP socket refuses the limit. The test above cannot see that on a later kernel.
func TestTheListenerIsPlainTCP(t *testing.T) {
	tcp, udp, err := discovery.ListenPort(t.Context(), netip.MustParseAddrPort("127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	defer udp.Close()
	file, err := tcp.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if got, err := syscall.GetsockoptInt(int(file.Fd()), syscall.SOL_SOCKET, syscall.SO_PROTOCOL); got != syscall.IPPROTO_TCP {
		t.Errorf("got protocol %d and %v, want TCP", got, err)
	}
	if err := transport.CheckSegmentLimit(tcp); err != nil {
		t.Errorf("the limit is refused: %v", err)
	}
}

func segmentSize(t *testing.T, conn net.Conn) int {
	file, err := conn.(*net.TCPConn).File()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	size, err := syscall.GetsockoptInt(int(file.Fd()), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG)
	if err != nil {
		t.Fatal(err)
	}
	return size
}
