package network

import (
	"context"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"lanjobs/transport/discovery"
)

func TestBlockedOnlyIfNoMemberAnswers(t *testing.T) {
	const nas, pc, far, former = "192.168.1.2:7420", "192.168.1.3:7420", "10.9.9.9:7420", "192.168.1.9:7420"
	wifi := func() ([]discovery.Interface, error) {
		return []discovery.Interface{{Up: true, Addrs: []netip.Prefix{netip.MustParsePrefix("192.168.1.5/24")}}}, nil
	}
	var d dials
	var result error
	dial := d.watch(func(context.Context, string) (net.Conn, error) { return nil, result })
	for _, step := range []struct {
		what, addr string
		err        error
		blocked    bool
	}{
		{"an address in another network has no route", far, syscall.EHOSTUNREACH, false},
		{"pc answers", pc, nil, false},
		{"nas is off", nas, syscall.EHOSTUNREACH, false},
		{"a connection to pc is given up", pc, context.Canceled, false},
		{"macOS blocks", pc, &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH}, true},
		{"an address of no member has answered", former, nil, true},
		{"pc is on, and its node is not", pc, syscall.ECONNREFUSED, false},
		{"pc is silent", pc, context.DeadlineExceeded, true},
		{"nas is silent too", nas, context.DeadlineExceeded, false},
	} {
		result = step.err
		if _, err := dial(t.Context(), step.addr); err != step.err {
			t.Errorf("%s: %v", step.what, err)
		}
		if got := d.blocked([]string{nas, pc, far}, wifi); got != step.blocked {
			t.Errorf("%s: blocked is %t", step.what, got)
		}
	}
}
