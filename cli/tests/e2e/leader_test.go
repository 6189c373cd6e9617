//go:build e2e && linux

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Running tasks continue when the leader dies. A job that is submitted meanwhile waits for the next leader. Nothing
// starts twice.
func TestProcLeaderKilledAtDefaultTempo(t *testing.T) {
	l := harness.Cluster(t)
	old := l.Leader()
	other := l.Others(old)[0]
	id := l.Submit(other, l.File("goeson", harness.Lease(harness.LongLease)+"\nshards: 2", harness.UntilGate))
	starts := l.Starts("goeson", 2, 20*time.Second)
	l.Renewed(id, harness.LongLease)
	for _, e := range starts {
		if e.Node == old.Name {
			t.Errorf("the leader runs a task while others could")
		}
	}
	old.Poweroff()
	// There is no leader yet, so the command retries.
	next := l.Submit(other, l.File("waits", harness.Lease(harness.LongLease), "say start"))
	l.Ends(other, next, task.JobSucceeded, 40*time.Second)
	old.Restart()
	l.WaitFor(40*time.Second, "all three are back", func() bool { v := l.Status(other); return v.Health == "healthy" && l.Ready(v) == 3 })
	l.Open("goeson")
	l.Ends(other, id, task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "goeson", 2)
	l.Ledger.OneStart(t, "waits", 1)
	if lost := l.Events(other, id, "lease.expire"); len(lost) > 0 {
		t.Errorf("expired: %+v", lost)
	}
}

// A leader that was frozen until another one led becomes a follower. It grants and expires no leases, even if it is
// asked right after the thaw.
func TestProcLeaderFrozenAtDefaultTempo(t *testing.T) {
	l := harness.Cluster(t)
	old := l.Leader()
	other := l.Others(old)[0]
	id := l.Submit(other, l.File("steady", harness.Lease(harness.LongLease)+"\nshards: 2", harness.UntilGate))
	l.Starts("steady", 2, 20*time.Second)
	l.Renewed(id, harness.LongLease)
	for round := range 2 {
		old.Kill(syscall.SIGSTOP)
		l.WaitFor(30*time.Second, "another one leads", func() bool {
			v := l.Status(other)
			return v.LeaderName != "" && v.LeaderName != old.Name && v.Health != "no_leader"
		})
		name := fmt.Sprintf("meanwhile%d", round)
		next := l.Submit(other, l.File(name, harness.Lease(harness.LongLease), "say start"))
		old.Kill(syscall.SIGCONT)
		l.WaitFor(30*time.Second, "the old one knows its leader", func() bool {
			v := l.Status(old)
			return v.LeaderName != "" && v.LeaderName != old.Name
		})
		l.Ends(old, next, task.JobSucceeded, 30*time.Second)
		l.Ledger.OneStart(t, name, 1)
		old = l.Leader()
		other = l.Others(old)[0]
	}
	l.Open("steady")
	l.Ends(other, id, task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "steady", 2)
	if lost := l.Events(other, id, "lease.expire"); len(lost) > 0 {
		t.Errorf("expired: %+v", lost)
	}
}

// TestProcRequestRepeated: a submit without an answer is repeated with the same request id, at any member and also after a change of the
// leader. It creates one job.
func TestProcRequestRepeated(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	old := l.Leader()
	body := []byte(l.File("once", harness.Lease(harness.LongLease)+"\nplacement: {require: [node!="+old.Name+"]}", "say start"))
	first := post(l, old, "same-request", body)
	if again := post(l, l.Others(old)[0], "same-request", body); again.ID != first.ID {
		t.Errorf("repeated at another member: %s, was %s", again.ID, first.ID)
	}
	old.Kill(syscall.SIGKILL)
	other := l.Others(old)[1]
	if again := post(l, other, "same-request", body); again.ID != first.ID {
		t.Errorf("repeated after a change of leader: %s, was %s", again.ID, first.ID)
	}
	l.Ends(other, string(first.ID), task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "once", 1)
	var jobs apitype.List[apitype.JobView]
	if l.Ask(other, &jobs, "ls"); len(jobs.Items) != 1 {
		t.Errorf("%d jobs", len(jobs.Items))
	}
}

// post submits a job over the node's socket with a given request id, until there is an answer.
func post(l *harness.Lab, n *harness.Member, id string, body []byte) apitype.SubmitReply {
	l.T.Helper()
	var reply apitype.SubmitReply
	said := ""
	l.WaitFor(40*time.Second, "the submit is answered", func() bool {
		code, text := askSocket(l, n, "POST", "/v1/jobs", http.Header{"Lanjobs-Request-Id": {id}, "Content-Type": {"application/yaml"}}, body)
		said = fmt.Sprintf("%d %s", code, text)
		return (code == 200 || code == 201) && json.Unmarshal(text, &reply) == nil
	})
	if reply.ID == "" {
		l.T.Fatalf("no id in %s", said)
	}
	return reply
}

// askSocket sends a request to a node's socket. It returns 0 without an answer.
func askSocket(l *harness.Lab, n *harness.Member, method, path string, head http.Header, body []byte) (int, []byte) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	c := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		var d net.Dialer
		return d.DialContext(ctx, "unix", socket(l, n))
	}}}
	req, err := http.NewRequestWithContext(ctx, method, "http://node"+path, bytes.NewReader(body))
	if err != nil {
		l.T.Fatal(err)
	}
	req.Header = head
	r, err := c.Do(req)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer r.Body.Close()
	var text bytes.Buffer
	_, _ = text.ReadFrom(r.Body)
	return r.StatusCode, text.Bytes()
}

// socket returns the path of a node's socket.
func socket(l *harness.Lab, n *harness.Member) string {
	found, _ := filepath.Glob(filepath.Join(n.Dir, "*.sock"))
	if len(found) != 1 {
		l.T.Fatalf("sockets in %s: %q", n.Dir, found)
	}
	return found[0]
}

// Hundreds of short jobs run while the leader freezes and dies twice. None keeps running, none is lost, and the audit
// log explains each additional start.
func TestProcInstantJobsAtDefaultTempo(t *testing.T) {
	const jobs, lots = 500, 5
	l := harness.Cluster(t)
	door := l.Nodes[2]
	file := filepath.Join(l.Dir, "instant.yaml")
	l.Write(file, l.File("instant", harness.Lease(5*time.Second), "say start"))
	over := make(chan int, lots)
	var unsure atomic.Int64 // counts submits that gave up; each may have created a job without a response
	for range lots {
		go func() {
			args := append([]string{"submit", "-q"}, slices.Repeat([]string{file}, jobs/lots)...)
			for { // submit gives up without a leader, so submit the remaining jobs again
				out, diag, code := l.CLI(door, "", args...)
				args = append([]string{"submit", "-q"}, slices.Repeat([]string{file}, len(args)-2-len(strings.Fields(out)))...)
				if len(args) == 2 || code != 6 {
					if code != 0 {
						l.T.Logf("submit: exit %d %s", code, diag)
					}
					over <- len(args) - 2
					return
				}
				unsure.Add(int64(len(args) - 2))
			}
		}()
	}
	left, killed, missing := lots, 0, 0
	begin := time.Now()
	for left > 0 {
		at := leaderAmong(l, door)
		die := killed < 2 && l.Ledger.Count("instant", "start") > jobs/6*(2*killed+1)
		switch {
		case at == nil:
		case die && at != door:
			at.Kill(syscall.SIGKILL)
			at.Restart()
			killed++
		default: // never kill the node that takes the submits, or a lost response would cause a duplicate job
			at.Kill(syscall.SIGSTOP)
			harness.Pause(300 * time.Millisecond)
			if die {
				harness.Pause(2 * time.Second) // give the others time to elect a leader
			}
			at.Kill(syscall.SIGCONT)
		}
		select {
		case n := <-over:
			missing += n
			left--
		case <-time.After(700 * time.Millisecond):
		}
	}
	if missing > 0 {
		t.Errorf("%d jobs were not handed in", missing)
	}
	var list apitype.List[apitype.JobView]
	l.WaitFor(5*time.Minute, "all jobs are over", func() bool {
		return l.Ask(door, &list, "ls") && len(list.Items) >= jobs && !slices.ContainsFunc(list.Items, func(j apitype.JobView) bool { return !j.State.Final() })
	})
	for _, j := range list.Items {
		if j.State != task.JobSucceeded {
			t.Errorf("%s %s: %s %s", j.Name, j.ID, j.State, j.Note)
		}
	}
	again := 0
	for line := range strings.Lines(l.Must(door, "events", "--kind", "lease.grant", "-o", "json", "--since", "1h")) {
		var e task.Event
		if err := json.Unmarshal([]byte(line), &e); err == nil && e.Attempt > 1 {
			again++
		}
	}
	if n := l.Ledger.Count("instant", "start"); len(list.Items) < jobs || len(list.Items) > jobs+int(unsure.Load()) || n < len(list.Items) || n > len(list.Items)+again {
		t.Errorf("%d jobs, %d starts, %d attempts granted again; want %d jobs, of %d more it is not known", len(list.Items), n, again, jobs, unsure.Load())
	}
	t.Logf("%d leaders killed, %d attempts granted again, %s", killed, again, time.Since(begin).Round(time.Second))
}

// leaderAmong returns the leader that one node sees, nil if there is none.
func leaderAmong(l *harness.Lab, n *harness.Member) *harness.Member {
	v := l.Status(n)
	for _, m := range l.Nodes {
		if m.Name == v.LeaderName {
			return m
		}
	}
	return nil
}
