//go:build e2e && linux

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// rollingUpgrade upgrades three machines from an earlier version, one after the other, while jobs with checkpoints run. Nothing is lost or
// runs twice, all work continues under the new agents, and in each phase the commands of both versions work with every node.
func rollingUpgrade(t *testing.T, old harness.Build, sig syscall.Signal) {
	l := clusterOf(t, old)
	leader := l.Leader()
	nodes := append(l.Others(leader), leader)
	if sig == syscall.SIGTERM {
		slices.Reverse(nodes)
	}
	load := underLoad(l, nodes, sig)
	for _, n := range nodes {
		load.more(2) // submit jobs in each phase of the upgrade
		everyPair(l, old)
		awaitSaved(l, "pinned-"+n.Name, 2)
		before := l.Ledger.Of("pinned-"+n.Name, "start")
		n.Kill(sig)
		n.Exe = ""
		n.Restart()
		upgraded(l, n)
		saved := l.Ledger.Count("pinned-"+n.Name, "saved")
		awaitSaved(l, "pinned-"+n.Name, saved+2)
		after := l.Ledger.Of("pinned-"+n.Name, "start")
		if sig == syscall.SIGKILL && (!n.Logged("attempt found") || len(after) != len(before)) {
			t.Errorf("%s did not take over what the guard ran: %v", n.Name, after)
		}
		if last := after[len(after)-1]; sig == syscall.SIGTERM && (len(after) != len(before)+1 || last.Note == "0") {
			t.Errorf("what was given back on %s did not go on from its checkpoint: %v", n.Name, after)
		}
	}
	load.more(2)
	everyPair(l, old)
	load.end()
}

// workload is the work during an upgrade.
type workload struct {
	l      *harness.Lab
	pinned map[string]string
	halt   func() // stops submitting small jobs
	via    *harness.Member

	mu     sync.Mutex
	handed int      // the number of submitted small jobs, named small-0, small-1 …
	small  []string // the small jobs that the cluster accepted
}

// underLoad starts a job with checkpoints on each machine, and submits small jobs all the time.
func underLoad(l *harness.Lab, nodes []*harness.Member, sig syscall.Signal) *workload {
	l.T.Helper()
	stop, done := make(chan struct{}), make(chan struct{})
	w := &workload{l: l, pinned: map[string]string{}, via: nodes[2], halt: sync.OnceFunc(func() { close(stop); <-done })}
	ttl := harness.LongLease // surviving tasks must keep their leases, however long the upgrade takes
	if sig == syscall.SIGTERM {
		ttl = time.Minute // a task that a slow node does not hand over continues when its lease expires
	}
	for _, n := range nodes {
		name := "pinned-" + n.Name
		w.pinned[name] = l.Submit(n, l.File(name, harness.Lease(ttl)+"\nplacement: {require: [node="+n.Name+"]}", harness.Steps))
		l.Renewed(w.pinned[name], ttl)
	}
	l.T.Cleanup(w.halt)
	go func() {
		defer close(done)
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			case <-time.After(300 * time.Millisecond):
			}
			via, file := nodes[i%len(nodes)], l.File(fmt.Sprintf("small-%d", i), harness.Lease(60*time.Second)+"\nretry: {attempts: 5}", "say start\nsay end\n")
			w.mu.Lock()
			w.handed++
			w.mu.Unlock()
			out, _, code := l.CLI(via, file, "submit", "-", "-q", "--timeout", "60s", "--no-start") // submit must not start a node while the old one is being replaced
			if code == 0 {                                                                          // an accepted job must never be lost
				w.mu.Lock()
				w.small = append(w.small, strings.TrimSpace(out))
				w.mu.Unlock()
			}
		}
	}()
	return w
}

// more waits until the given number of further small jobs has been accepted.
func (w *workload) more(n int) {
	w.l.T.Helper()
	accepted := func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return len(w.small)
	}
	before := accepted()
	w.l.WaitFor(90*time.Second, fmt.Sprintf("%d further small jobs are accepted", n), func() bool { return accepted() >= before+n })
}

// end waits for the end of all jobs and checks them.
func (w *workload) end() {
	l := w.l
	l.T.Helper()
	w.halt()
	for name, id := range w.pinned {
		l.Open(name)
		l.Ends(w.via, id, task.JobSucceeded, 60*time.Second)
		l.Ledger.NoOverlap(l.T, name)
	}
	for _, id := range w.small {
		l.Ends(w.via, id, task.JobSucceeded, 60*time.Second)
	}
	for i := range w.handed {
		l.Ledger.NoOverlap(l.T, fmt.Sprintf("small-%d", i))
	}
	l.T.Logf("%d of %d small jobs were accepted", len(w.small), w.handed)
}
