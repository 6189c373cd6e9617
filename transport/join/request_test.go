package join

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/task"
	"lanjobs/transport/memnet"
)

func TestStalledHandshakeNamesLargePackets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		n.Host("member").Listen("cluster")
		n.DropLargePackets("new", "member", 1000)
		dial := func(ctx context.Context, _ string) (net.Conn, error) {
			return n.Host("new").Dial(ctx, "member", "cluster")
		}
		m := &member{Net: dial, Clock: memnet.NewClock(), addr: "10.0.0.1:7420"}
		_, err := m.connect(t.Context(), nil)
		if p, ok := errors.AsType[*task.Problem](err); !ok || !strings.Contains(p.Hint, "large packets") {
			t.Errorf("got %#v, want a hint about large packets", err)
		}
	})
}
