package transport

import (
	"context"
	"net"
	"strings"
	"syscall"
	"testing"
)

func TestSystemHint(t *testing.T) {
	unknown := func(name string) error {
		return &net.OpError{Op: "dial", Err: &net.DNSError{Name: name, IsNotFound: true}}
	}
	for _, c := range []struct {
		goos, addr string
		err        error
		want       string
	}{
		{"linux", "mini.local:7420", unknown("mini.local"), "Use the IP address"},
		{"linux", "Mini.LOCAL.:7420", context.DeadlineExceeded, "Use the IP address"},
		{"linux", "mini.local:7420", syscall.ECONNREFUSED, ""},
		{"linux", "mini.lan:7420", unknown("mini.lan"), ""},
		{"linux", "10.0.0.2:7420", syscall.EHOSTUNREACH, ""},
		{"darwin", "mini.local:7420", unknown("mini.local"), ""},
		{"darwin", "10.0.0.2:7420", syscall.EHOSTUNREACH, "Local Network"},
	} {
		if got := systemHint(c.goos, []AddrError{{c.addr, c.err}}); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s %s %v: %q", c.goos, c.addr, c.err, got)
		}
	}
}
