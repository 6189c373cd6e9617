package worker

import (
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/task"
)

// fakeLeftovers implements runner.Leftovers.
type fakeLeftovers struct{ expired, disowned atomic.Bool }

func (f *fakeLeftovers) Programs() string { return "wiki" }
func (f *fakeLeftovers) Expired() bool    { return f.expired.Load() }

func (f *fakeLeftovers) Disown() bool {
	f.disowned.Store(!f.Expired())
	return f.disowned.Load()
}

// Programs live on only if the leader has accepted their success. If they were killed before, the leader's last report says so.
func TestLeftoversAreDisownedOnlyByTheLeader(t *testing.T) {
	for _, c := range []struct {
		name     string
		first    string // the answer to the first report; later ones are accepted
		expires  bool   // while that answer is on its way
		disowned bool
		killed   string
	}{
		{name: "accepted", disowned: true},
		{name: "accepted at the second try", first: "no_leader", disowned: true},
		{name: "lease lost", first: "stale_token"},
		{name: "no leader in time", first: "no_leader", expires: true, killed: "wiki"},
		{name: "accepted too late", expires: true, killed: "wiki"},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, l *leaseCluster) {
				l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
				left := &fakeLeftovers{}
				n := l.bareNode(1, 1, func(*task.Assignment) work { return work{leftovers: left} })
				var reports []task.Report
				l.g.answer = func(r task.Report) (code string, answered bool) {
					if left.disowned.Load() {
						t.Error("the programs were disowned before the answer")
					}
					reports = append(reports, r)
					if len(reports) == 1 {
						code = c.first
						left.expired.Store(c.expires)
					}
					if s := l.g.shards[0]; code != "no_leader" && s.state.Leased() {
						l.g.end(s, r.Outcome.End, task.ShardSucceeded)
					}
					return code, true
				}
				n.start()
				l.until(time.Minute, "it is settled", func() bool { _, forgotten := n.r.count(); return forgotten == 1 })
				last := reports[len(reports)-1]
				if left.disowned.Load() != c.disowned || last.Killed != c.killed || (last.Outcome.End == task.EndLeaseLost) != c.expires {
					t.Errorf("disowned: %t, last report: %+v", left.disowned.Load(), last)
				}
			})
		})
	}
}
