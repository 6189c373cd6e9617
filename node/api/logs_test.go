package api

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/logs"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// logNode answers log requests as a node's runner does.
func (c *cluster) logNode(answer func(to nodeID, r *transport.LogRequest) (transport.LogReply, error)) {
	c.call = func(_ context.Context, to nodeID, method transport.Method, request, reply any) error {
		if many, is := request.(*transport.LogsRequest); is {
			return c.readMany(to, many, reply.(*transport.LogsReply), answer)
		}
		if method == transport.MethodStorage { // the page of a machine asks for it
			return nil
		}
		if method != transport.MethodReadLog {
			c.t.Errorf("%s was called", method)
		}
		q := request.(*transport.LogRequest)
		r, err := answer(to, q)
		r.Typed = q.Typed
		*reply.(*transport.LogReply) = r
		return err
	}
}

// readMany answers a request for many logs. That fails on the machine n4, whose logs are then read one by one.
func (c *cluster) readMany(to nodeID, q *transport.LogsRequest, reply *transport.LogsReply, answer func(nodeID, *transport.LogRequest) (transport.LogReply, error)) error {
	if to == "n4" {
		return errors.New("disk broken")
	}
	for left, i := q.Limit, 0; i < len(q.Logs) && left > 0; i++ {
		q.Logs[i].Limit = left
		piece, err := answer(to, &q.Logs[i])
		if errors.Is(err, task.ErrNoLeader) {
			return err
		}
		reply.Logs, left = append(reply.Logs, transport.LogAnswer{Piece: piece, Failed: err != nil}), left-len(piece.Data)-len(piece.Found)
	}
	return nil
}

const logPath = "/v1/jobs/hello/shards/main/0/attempts/"

func TestLogOfAnAttempt(t *testing.T) {
	c := newCluster(t)
	c.submit("name: hello\nretry: {jitter: 0%, initial: 0}\nrun: echo\n")
	c.get(logPath+"0/log").problem(404, "not_found", "j7k3q9/main/0 has not run yet. | Why: lanjobs show j7k3q9/main/0 --why")
	c.fail("n4", "j7k3q9", 0, 0, 1) // attempt 1, execution id x1
	c.do(1)
	c.confirm("n3", c.grant("n3", "j7k3q9", 0, 0)...) // attempt 2, execution id x2, still running
	var asked *transport.LogRequest
	var at nodeID
	c.logNode(func(to nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		at, asked = to, r
		return transport.LogReply{Data: []byte("hello <b>\n"), Next: 110, Done: r.Execution == "x1", Ended: r.Execution == "x1"}, nil
	})
	for _, x := range []struct {
		k, node, execution, done string
	}{{"0", "n3", "x2", "false"}, {"2", "n3", "x2", "false"}, {"1", "n4", "x1", "true"}} {
		a := c.get(logPath + x.k + "/log?stream=stderr&from=100&hold=10&limit=5000").ok(nil)
		want := transport.LogRequest{Node: task.NodeID(x.node), Execution: task.ExecutionID(x.execution), Stream: "stderr", From: 100, Limit: 5000, Hold: 10 * task.Second}
		if string(at) != x.node || *asked != want {
			t.Errorf("attempt %s: asked %s %+v", x.k, at, asked)
		}
		h := a.header
		if a.body != "hello <b>\n" || h.Get("Content-Type") != typeText || h.Get(transport.HeaderLogNext) != "110" || h.Get(transport.HeaderLogDone) != x.done || h.Get(transport.HeaderLogAttempt) != x.execution {
			t.Errorf("attempt %s: %q %v", x.k, a.body, h)
		}
	}
	c.get(logPath + "0/log?tail=20").ok(nil)
	if asked.Tail != 20 || asked.Limit != maxLogPiece {
		t.Errorf("asked %+v", asked)
	}
	c.get(logPath+"3/log").problem(404, "not_found", "has had 2 attempts so far.")
	c.get("/v1/jobs/hello/shards/main/7/attempts/0/log").problem(404, "not_found", "j7k3q9/main/7 does not exist: the stage has tasks 0 to 0.")
	c.get("/v1/jobs/hello/shards/mian/0/attempts/0/log").problem(404, "not_found", `Did you mean "main"?`)
	c.exit("n3", "j7k3q9", 0, 0, 2, task.Outcome{End: task.EndExited})
	if a := c.get(logPath + "0/log").ok(nil); a.header.Get(transport.HeaderLogAttempt) != "x2" {
		t.Errorf("newest is %v", a.header)
	}
}

func TestLogOfAMachineThatIsOff(t *testing.T) {
	c := newCluster(t)
	c.submit(hello)
	c.fail("n3", "j7k3q9", 0, 0, 1)
	c.do(0, &fsm.SetOnline{Node: "n3"})
	delete(c.seen, "n3")
	a := c.get(logPath + "0/log")
	p := a.problem(503, "no_leader", "nas is silent for 1h, and no other machine has a copy of this output. | The cluster has kept the last lines of the output: lanjobs show j7k3q9 --attempts")
	var l apitype.LogProblem
	if err := json.Unmarshal([]byte(a.body), &l); err != nil || l.Tail != "Traceback\nKeyError: 'a'\n" || l.Detail != p.Detail || !l.Retryable {
		t.Errorf("%+v %v", l, err)
	}
	// A follower returns the same error, and does not report a missing leader.
	f := follower(t, c)
	if b := f.get(logPath + "0/log"); b.status != 503 || b.body != a.body {
		t.Errorf("at a follower: %d %s", b.status, b.body)
	}
	c.do(0, &fsm.SetOnline{Node: "n3", Online: true})
	c.get(logPath+"0/log").problem(503, "no_leader", "nas does not answer, and no other machine has a copy of this output.")
	c.do(0, &fsm.SetNode{Node: "n3", Action: fsm.NodeRemove})
	c.get(logPath+"0/log").problem(404, "not_found", "nas has left the cluster, and no other machine has a copy of this output.")
}

func TestLogThatIsGone(t *testing.T) {
	c := newCluster(t)
	c.submit(hello)
	c.fail("n3", "j7k3q9", 0, 0, 1)
	c.logNode(func(nodeID, *transport.LogRequest) (transport.LogReply, error) {
		return transport.LogReply{}, task.NewProblem(task.ErrNotFound, "no output of x1 on this machine", "")
	})
	a := c.get(logPath + "1/log")
	a.problem(404, "not_found", "nas no longer has this attempt's output, and no other machine has a copy of this output.")
	var l apitype.LogProblem
	if _ = json.Unmarshal([]byte(a.body), &l); l.Tail == "" {
		t.Error("without the tail")
	}
	c.logNode(func(nodeID, *transport.LogRequest) (transport.LogReply, error) {
		return transport.LogReply{}, errors.New("disk broken")
	})
	c.get(logPath+"1/log").problem(500, "internal", "disk broken")
}

func TestLogOfAnAttemptThatHasNotBegunIsEmpty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.submit(hello)
		c.grant("n3", "j7k3q9", 0, 0)
		c.logNode(func(nodeID, *transport.LogRequest) (transport.LogReply, error) {
			return transport.LogReply{}, task.NewProblem(task.ErrNotFound, "no output of x1 on this machine", "")
		})
		start := time.Now()
		a := c.get(logPath + "0/log?hold=10&from=7").ok(nil)
		if a.body != "" || a.header.Get(transport.HeaderLogNext) != "7" || a.header.Get(transport.HeaderLogDone) != "false" || time.Since(start) < time.Second/2 || time.Since(start) > time.Second {
			t.Errorf("%q %v after %s", a.body, a.header, time.Since(start))
		}
		// The reader does not wait that long for an attempt that begins soon.
		start = time.Now()
		c.logNode(func(nodeID, *transport.LogRequest) (transport.LogReply, error) {
			if time.Since(start) < 20*time.Millisecond {
				return transport.LogReply{}, task.ErrNotFound
			}
			return transport.LogReply{Data: []byte("hi")}, nil
		})
		if a := c.get(logPath + "0/log?hold=10").ok(nil); a.body != "hi" || time.Since(start) > 40*time.Millisecond {
			t.Errorf("%q after %s", a.body, time.Since(start))
		}
		// The request times out if the machine accepts it and never responds.
		c.call = func(ctx context.Context, _ nodeID, _ transport.Method, _, _ any) error {
			<-ctx.Done()
			return context.Cause(ctx)
		}
		start = time.Now()
		c.get(logPath+"0/log?hold=10").problem(503, "no_leader", "nas does not answer")
		if d := time.Since(start); d != 10*time.Second+logs.AnswerWait+logs.CopyWait {
			t.Errorf("after %s", d)
		}
	})
}

func TestLogOfAnAttemptThatIsNoLongerRecorded(t *testing.T) {
	c := newCluster(t)
	c.submit("name: hello\nretry: {jitter: 0%, initial: 0, attempts: 1000}\nrun: echo\n")
	for range task.MaxHistory + 2 {
		c.fail("n3", "j7k3q9", 0, 0, 1)
		c.do(1)
	}
	c.get(logPath+"1/log").problem(404, "not_found", "attempt 1 of j7k3q9/main/0 is no longer recorded. | The audit log names the machine: lanjobs events --job j7k3q9")
}

// If the machine that ran an attempt is off, the most complete copy of its log is shown, with a note.
func TestLogFromACopy(t *testing.T) {
	c := newCluster(t)
	c.submit(hello)
	c.fail("n3", "j7k3q9", 0, 0, 1)
	copies := map[nodeID]transport.LogReply{
		"n1": {Data: []byte("one\n"), Next: 4, Done: true, Until: noon.Add(-time.Hour).UnixMilli()},
		"n2": {Data: []byte("one\ntwo\n"), Next: 8, Done: true, Until: noon.Add(-14 * time.Minute).UnixMilli()},
	}
	c.logNode(func(to nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		if r.Node != "n3" {
			t.Errorf("asked for output of %s", r.Node)
		}
		if reply, has := copies[to]; has {
			return reply, nil
		}
		return transport.LogReply{}, task.NewProblem(task.ErrNoLeader, "no answer", "")
	})
	read := func(want string) {
		t.Helper()
		a := c.get(logPath + "1/log").ok(nil)
		if note := a.header.Get(transport.HeaderLogCopy); a.body != "one\ntwo\n" || note != want || a.header.Get(transport.HeaderLogDone) != "true" {
			t.Errorf("%q, %q %v", a.body, note, a.header)
		}
	}
	read("nas does not answer. This is the copy on mini-2. Its last line is from 14m ago; what nas printed in its last 10 s may be missing.")
	copies["n2"] = transport.LogReply{Data: []byte("one\ntwo\n"), Next: 8, Done: true, Ended: true, Until: noon.Add(-2 * time.Hour).UnixMilli()}
	read("nas does not answer. This is the copy on mini-2.")
	c.do(0, &fsm.SetNode{Node: "n3", Action: fsm.NodeRemove})
	read("nas has left the cluster. This is the copy on mini-2.")
}

// The log of a running attempt is not reported as complete when its copy ends.
func TestCopyOfARunningAttemptIsNotDone(t *testing.T) {
	c := newCluster(t)
	c.submit(hello)
	c.confirm("n3", c.grant("n3", "j7k3q9", 0, 0)...)
	c.logNode(func(to nodeID, _ *transport.LogRequest) (transport.LogReply, error) {
		if to == "n3" {
			return transport.LogReply{}, task.NewProblem(task.ErrNoLeader, "no answer", "")
		}
		return transport.LogReply{Next: 8, Done: true}, nil
	})
	if a := c.get(logPath + "0/log?from=8").ok(nil); a.header.Get(transport.HeaderLogDone) != "false" {
		t.Errorf("%v", a.header)
	}
}

func TestInvalidLogQueries(t *testing.T) {
	c := newCluster(t)
	c.submit(hello)
	for query, words := range map[string]string{
		"from=1&tail=5": "from and tail exclude", "to=5": `only together with "tail"`, "to=x&tail=1": `to "x" is not a number`, "times=noon": `times "noon" is not a time zone`,
	} {
		c.get(logPath+"0/log?"+query).problem(400, "invalid", words)
	}
}

func TestNoReaderWaitsForAMachineThatIsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.submit(hello)
		c.fail("n3", "j7k3q9", 0, 0, 1)
		c.members[2].Away = 5 * time.Second
		c.call = func(ctx context.Context, to nodeID, _ transport.Method, _, _ any) error {
			if to == "n3" {
				<-ctx.Done()
			}
			return ctx.Err()
		}
		start := time.Now()
		c.get(logPath + "1/log").ok(nil)
		if c.get("/v1/jobs/hello/grep?q=x").ok(nil); time.Since(start) > time.Second {
			t.Errorf("it took %s", time.Since(start))
		}
	})
}
