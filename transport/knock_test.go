package transport

import (
	"context"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

type knockBook []string

func (b knockBook) Lookup(task.NodeID) []string { return b }

func TestKnockPrefersTheHostOfTheLastStream(t *testing.T) {
	book := knockBook{"10.0.0.1:7420", "10.8.0.1:7420"}
	for host, want := range map[string][]string{"10.8.0.1": book[1:], "10.9.9.9": book} {
		var mu sync.Mutex
		var tried []string
		d := &Dialer{Book: book, Clock: sysclock.New(), Net: func(_ context.Context, addr string) (net.Conn, error) {
			mu.Lock()
			defer mu.Unlock()
			tried = append(tried, addr)
			return nil, syscall.ECONNREFUSED
		}}
		err := d.Knock(t.Context(), "a", host)
		if slices.Sort(tried); !PortClosed(err) || !slices.Equal(tried, want) {
			t.Errorf("after a stream from %s: tried %v, want %v; %v", host, tried, want, err)
		}
	}
}

func TestOnlyARefusalMeansAClosedPort(t *testing.T) {
	for err, want := range map[error]bool{syscall.ECONNREFUSED: true, wsaConnRefused: true,
		syscall.ECONNRESET: false, syscall.EHOSTUNREACH: false, context.DeadlineExceeded: false} {
		if got := PortClosed(&DialError{Tried: []AddrError{{Err: os.NewSyscallError("connect", err)}}}); got != want {
			t.Errorf("%v: %v", err, got)
		}
	}
}
