package memnet_test

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/memnet"
)

func TestOnlySmallPacketsPassANarrowPath(t *testing.T) {
	for _, c := range []struct {
		size, segment int
		want          bool
	}{{size: 100, segment: 1448, want: true}, {size: 5000, segment: 1448}, {size: 5000, segment: 1200, want: true}} {
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			defer n.Close()
			listener := n.Host("b").Listen("test")
			n.Host("b").LimitSegments(c.segment)
			n.DropLargePackets("a", "b", 1280)
			near, err := n.Host("a").Dial(t.Context(), "b", "test")
			if err != nil {
				t.Fatal(err)
			}
			far, _ := listener.Accept()
			_, _ = near.Write(make([]byte, c.size))
			_ = far.SetReadDeadline(time.Now().Add(time.Minute))
			if _, err := io.ReadFull(far, make([]byte, c.size)); (err == nil) != c.want {
				t.Errorf("%d bytes in segments of %d: got the error %v, want them to arrive: %v", c.size, c.segment, err, c.want)
			}
		})
	}
}
