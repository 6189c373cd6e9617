package transfer

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

// newFirewall is how long a new firewall can keep a running machine from being reached.
const newFirewall = 14 * time.Second

// outage makes the calls or the downloads of a machine fail like dials that get no answer.
type outage struct {
	transport.Caller
	to       task.NodeID
	until    time.Time
	hasCalls bool // calls still work, because their connection is open
	searches atomic.Int32
}

// failsDial reports whether a dial fails, and then takes as long as that dial.
func (o *outage) failsDial(to task.NodeID) bool {
	fails := to == o.to && time.Now().Before(o.until)
	if fails {
		time.Sleep(transport.DialTimeout)
	}
	return fails
}

func (o *outage) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	if !o.hasCalls && o.failsDial(to) {
		return &transport.Unreachable{Node: to, Err: context.DeadlineExceeded}
	}
	return o.Caller.Call(ctx, to, method, request, reply)
}

// cutOff keeps one machine from dialling another for a while.
func (l *lan) cutOff(from, to task.NodeID, d time.Duration) *outage {
	f := l.machines[from].fetcher
	o := &outage{Caller: f.Caller, to: to, until: time.Now().Add(d)}
	dial, askLeader := f.web.DialContext, f.Leader
	f.Caller = o
	f.web.DialContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if o.failsDial(task.NodeID(transport.Host(addr))) {
			return nil, context.DeadlineExceeded
		}
		return dial(ctx, network, addr)
	}
	f.Leader = func(ctx context.Context, method transport.Method, request, reply any) error {
		if method == transport.MethodFind {
			o.searches.Add(1)
		}
		return askLeader(ctx, method, request, reply)
	}
	return o
}

func TestOriginalOutlastsANewFirewall(t *testing.T) {
	for _, hasCalls := range []bool{false, true} {
		onLAN(t, "ab", func(t *testing.T, l *lan) {
			l.offer()
			l.cutOff("b", "a", newFirewall).hasCalls = hasCalls
			l.gets("b")
		})
	}
}

func TestStoredFileOutlastsANewFirewall(t *testing.T) {
	for _, size := range []int{3, 12} {
		for _, hasCalls := range []bool{false, true} {
			inClassroom(t, size, func(t *testing.T, l *lan) {
				l.only("text", "m01", "m01")
				o := l.cutOff("m02", "m01", newFirewall)
				o.hasCalls = hasCalls
				check(t, l.fetches("m02"))
				if n := o.searches.Load(); n > 2 {
					t.Errorf("the leader has searched the cluster %d times", n)
				}
			})
		}
	}
}

func TestDownloadWaitsLongOnlyForASilentMachineThatRuns(t *testing.T) {
	cases := map[string]struct {
		prepare func(*lan)
		limit   time.Duration
	}{
		"stays silent": {func(l *lan) { l.cutOff("b", "a", time.Hour) }, RetrySilentFor},
		"is off": {func(l *lan) {
			l.cutOff("b", "a", time.Hour)
			l.lose("a")
		}, retryFor},
		"lacks the file": {func(l *lan) {
			check(l.t, os.Remove(filepath.Join(l.machines["a"].dir, string(filestore.SumOfText("text")))))
		}, retryFor},
	}
	for name, c := range cases {
		onLAN(t, "ab", func(t *testing.T, l *lan) {
			l.only("text", "a", "a")
			c.prepare(l)
			began := time.Now()
			err := l.fetches("b")
			lastDials := 2*transport.DialTimeout + time.Second // the last try, and the one that explains the failure
			if took := time.Since(began); err == nil || took > c.limit+lastDials {
				t.Errorf("the keeper %s: after %s: %v", name, took, err)
			}
		})
	}
}
