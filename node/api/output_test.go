package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

const threeShards = "name: hello\nshards: 3\nretry: {attempts: 2, jitter: 0%, initial: 0}\nrun: echo\n"

// pieceOf answers a request for a log that is complete.
func pieceOf(text string, r *transport.LogRequest) transport.LogReply {
	end := min(int(r.From)+r.Limit, len(text))
	return transport.LogReply{Data: []byte(text[r.From:end]), From: r.From, Next: int64(end), Done: end == len(text), Ended: end == len(text)}
}

// printsItsName makes each attempt's log its execution id and stream.
func (c *cluster) printsItsName() {
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return pieceOf(string(r.Execution)+" "+r.Stream+";", r), nil
	})
}

func (a *answer) is(want string) {
	a.t.Helper()
	if a.ok(nil); a.body != want {
		a.t.Errorf("got %d bytes %.200q, want %d bytes %.200q", len(a.body), a.body, len(want), want)
	}
}

func TestOutputHasTheLastAttemptsInOrder(t *testing.T) {
	c := newCluster(t)
	id := c.submit(threeShards)
	c.printsItsName()
	c.run("n3", id, 0, 2)
	c.fail("n3", id, 0, 0, 1)
	c.do(1)
	c.run("n4", id, 0, 0)
	c.get("/v1/jobs/hello/output").problem(409, "conflict", "has not ended. | Wait for it with GET /v1/jobs/j7k3q9/wait")
	c.get("/v1/jobs/hello/output?partial=1").is("x3 stdout;x1 stdout;")
	c.run("n3", id, 0, 1)
	for _, at := range []*cluster{c, follower(t, c)} {
		at.get("/v1/jobs/hello/output").is("x3 stdout;x4 stdout;x1 stdout;")
		at.get("/v1/jobs/hello/output?stream=stderr&shards=1-2").is("x4 stderr;x1 stderr;")
		at.get("/v1/jobs/hello/output?shards=3").problem(404, "not_found", `has no task "3"`)
		at.get("/v1/jobs/hello/output?stage=mian").problem(404, "not_found", `Did you mean "main"?`)
		at.get("/v1/jobs/hello/output?state=good").problem(400, "invalid", "not known")
	}
}

func TestOutputOfAFailedJobMustBeAskedFor(t *testing.T) {
	c := newCluster(t)
	id := c.submit(strings.Replace(threeShards, "attempts: 2", "attempts: 1", 1))
	c.printsItsName()
	c.run("n3", id, 0, 0, 2)
	c.fail("n3", id, 0, 1, 1)
	c.get("/v1/jobs/hello/output").problem(409, "conflict", "j7k3q9/main/1 has not succeeded: its state is failed. | To get what there is, add partial=1")
	c.get("/v1/jobs/hello/output?state=succeeded").is("x1 stdout;x2 stdout;")
	c.get("/v1/jobs/hello/output?state=failed").is("x3 stdout;")
	c.get("/v1/jobs/hello/output?partial=1").is("x1 stdout;x3 stdout;x2 stdout;")
}

// An attempt finishes the item a and fails at b. So the stage gets a new shard for a, and another for the rest.
func TestOutputOfBatchesIsInTheOrderOfTheItems(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: hello\nshards: {items: [a, b, c, d], size: 3}\nretry: {jitter: 0%, initial: 0}\nrun: lanjobs task next\n")
	c.printsItsName()
	attempt := func(shard, exitCode int, positions ...int64) {
		fence := c.grant("n3", id, 0, shard)[0]
		c.confirm("n3", fence)
		for _, position := range positions {
			c.do(0, &fsm.Next{Ref: task.ShardRef{Job: id, Shard: shard}, Fence: fence, Step: task.Step{Position: position}})
		}
		c.exit("n3", id, 0, shard, fence, task.Outcome{End: task.EndExited, ExitCode: exitCode})
		c.do(1)
	}
	attempt(0, 1, 0, 1)
	attempt(1, 0, 3, 4) // d
	attempt(3, 0, 2, 3) // c
	attempt(0, 0, 1, 2) // b
	c.get("/v1/jobs/hello/output").problem(409, "conflict", "may end with a part of another item")
	c.get("/v1/jobs/hello/output?partial=1").is("x1 stdout;x4 stdout;x3 stdout;x2 stdout;")
}

func TestOutputAfterACheckpointIsNotWhole(t *testing.T) {
	c := newCluster(t)
	id := c.submit(strings.Replace(threeShards, "shards: 3", "shards: 1", 1))
	c.printsItsName()
	fence := c.grant("n3", id, 0, 0)[0]
	c.confirm("n3", fence)
	c.do(0, &fsm.Checkpoint{Ref: outputRef(id), Fence: fence, Seq: 1})
	c.exit("n3", id, 0, 0, fence, task.Outcome{End: task.EndExited, ExitCode: 1})
	c.do(1)
	c.run("n3", id, 0, 0)
	c.get("/v1/jobs/hello/output").problem(409, "conflict", "may have printed only the end")
	c.get("/v1/jobs/hello/output?partial=1").is("x2 stdout;")
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return pieceOf(map[task.ExecutionID]string{"x2": "only the last attempt has printed"}[r.Execution], r), nil
	})
	c.get("/v1/jobs/hello/output").is("only the last attempt has printed")
}

// A power cut takes the end of a log from the machine that ran the task, but not from the copy.
func TestOutputComesFromACopyThatHasMore(t *testing.T) {
	c := newCluster(t)
	c.run("n3", c.submit(strings.Replace(threeShards, "shards: 3", "shards: 1", 1)), 0, 0)
	c.logNode(func(to nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		if to == "n4" {
			return pieceOf("all of it", r), nil
		}
		return transport.LogReply{Data: []byte("all"), Next: 3, Done: true}, nil
	})
	c.get("/v1/jobs/hello/output").is("all of it")
}

// The fault is in the last shard, after more output than a member holds in memory.
func TestMissingOutputIsRefusedBeforeTheFirstByte(t *testing.T) {
	large := strings.Repeat("0123456789\n", outputHeld/8)
	gap := transport.LogReply{Data: []byte("z"), Dropped: 5000, Next: 5001, Done: true, Ended: true}
	for name, x := range map[string]struct {
		reply  transport.LogReply
		err    error
		copied bool // only another machine answers
		status int
		words  string
	}{
		"a gap":                 {reply: gap, status: 409, words: "its middle is missing"},
		"no end mark":           {reply: transport.LogReply{Data: []byte("a"), Next: 1, Done: true}, status: 409, words: "its disk was full"},
		"a short copy":          {reply: transport.LogReply{Data: []byte("a"), Next: 1, Done: true}, copied: true, status: 503, words: "This is the copy on"},
		"a log that stays open": {status: 503, words: "has not closed the log"},
		"a machine that is off": {err: task.ErrNoLeader, status: 503, words: "nas does not answer"},
		"a deleted log":         {err: task.ErrNotFound, status: 409, words: "no longer has"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				c.run("n3", c.submit(threeShards), 0, 0, 1, 2)
				c.logNode(func(to nodeID, r *transport.LogRequest) (transport.LogReply, error) {
					switch {
					case r.Execution != "x3":
						return pieceOf(large, r), nil
					case x.copied && to == "n3":
						return transport.LogReply{}, task.ErrNoLeader
					case r.From > 0:
						return transport.LogReply{From: r.From, Next: r.From, Done: true}, nil
					}
					return x.reply, x.err
				})
				p := c.get("/v1/jobs/hello/output").problem(x.status, map[int]string{409: "conflict", 503: "no_leader"}[x.status], x.words)
				if !strings.Contains(p.Detail, "j7k3q9/main/2") {
					t.Errorf("the shard is not named: %s", p.Detail)
				}
			})
		})
	}
}

// Such a machine marks a gap only by a sentence in the output.
func TestOutputOfAMachineThatIsTooOldIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.run("n3", c.submit(threeShards), 0, 0, 1, 2)
		c.call = func(_ context.Context, _ nodeID, method transport.Method, _, reply any) error {
			if method != transport.MethodReadLog {
				return task.NewProblem(task.ErrInvalid, "unknown call", "")
			}
			*reply.(*transport.LogReply) = transport.LogReply{Data: []byte("a" + task.DroppedNote(5000)), Next: 5001, Done: true, Ended: true}
			return nil
		}
		c.get("/v1/jobs/hello/output").problem(503, "no_leader", "before "+task.OldestRelease)
	})
}

func TestLargeOutputArrivesWholeWhileTheLeaderChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newCluster(t)
		l.run("n3", l.submit(threeShards), 0, 0, 1, 2)
		texts := map[task.ExecutionID]string{"x1": task.DroppedNote(7), "x2": strings.Repeat("\x00\xff line\n", outputHeld/4), "x3": "no line end"}
		l.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
			return pieceOf(texts[r.Execution], r), nil
		})
		f := follower(t, l)
		var calls atomic.Int64
		f.forward = func(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
			if calls.Add(1)%3 == 0 {
				return nil, task.ErrNoLeader
			}
			return l.api.ServeForwarded(ctx, r)
		}
		f.get("/v1/jobs/hello/output").is(texts["x1"] + texts["x2"] + texts["x3"])
	})
}

func TestOutputThatIsLostOnTheWayBreaksTheConnection(t *testing.T) {
	c := newCluster(t)
	c.run("n3", c.submit(threeShards), 0, 0, 1, 2)
	large := strings.Repeat("x", outputHeld)
	var reads atomic.Int64
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		if r.Execution == "x3" && r.From == 0 && reads.Add(1) > 1 {
			return transport.LogReply{}, task.ErrNotFound
		}
		return pieceOf(large, r), nil
	})
	resp, err := http.Get(c.server().URL + "/v1/jobs/hello/output")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if n, err := io.Copy(io.Discard, resp.Body); resp.StatusCode != 200 || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("status %d, %d bytes, %v", resp.StatusCode, n, err)
	}
}
