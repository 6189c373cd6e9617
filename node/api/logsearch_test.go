package api

import (
	"context"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/transport"
)

// Each machine searches its own logs. The logs of a silent machine are searched in their copies, without duplicate matches.
func TestSearchInAllOutput(t *testing.T) {
	c := newCluster(t)
	c.submit("name: hello\nretry: {jitter: 0%, initial: 0}\nshards: 3\nrun: echo\n")
	c.fail("n3", "j7k3q9", 0, 0, 1) // execution id x1
	c.do(1)
	c.run("n1", "j7k3q9", 0, 0, 1) // execution ids x2 and x3
	output := map[task.ExecutionID]string{"x1": "Out of memory", "x2": "memory is fine", "x3": "nothing"}
	c.call = func(_ context.Context, to nodeID, method transport.Method, request, reply any) error {
		q := request.(*transport.SearchLogsRequest)
		if method != transport.MethodSearchLogs || to == "n3" {
			return task.NewProblem(task.ErrNoLeader, "no answer", "")
		}
		for _, x := range q.Executions {
			if strings.Contains(strings.ToLower(output[x]), q.Text) {
				r := reply.(*transport.SearchLogsReply)
				r.Found = append(r.Found, transport.FoundLine{Execution: x, Offset: 7, Time: noon.UnixMilli(), Text: output[x]})
			}
		}
		return nil
	}
	var found transport.FoundOutput
	c.get("/v1/jobs/hello/grep?q=memory").ok(&found)
	want := []transport.OutputLine{
		{Stage: "main", Attempt: 1, Offset: 7, Time: noon, Text: "Out of memory"}, {Stage: "main", Attempt: 2, Offset: 7, Time: noon, Text: "memory is fine"},
	}
	if !slices.EqualFunc(found.Lines, want, func(a, b transport.OutputLine) bool {
		return a.Time.Equal(b.Time) && a.Text == b.Text && a.Attempt == b.Attempt && a.Shard == b.Shard
	}) || found.More {
		t.Errorf("%+v", found)
	}
	if found.Note != "nas does not answer: only copies of its output were searched." {
		t.Errorf("%q", found.Note)
	}
	if c.get("/v1/jobs/hello/grep?q=memory&limit=1").ok(&found); len(found.Lines) != 1 || !found.More {
		t.Errorf("%+v", found)
	}
	if c.get("/v1/jobs/hello/grep?q=memory&shards=1-2").ok(&found); len(found.Lines) != 0 || found.Note != "" {
		t.Errorf("%+v", found)
	}
	// Thousands of repeated ranges would hold the ledger's lock for a minute.
	if c.get("/v1/jobs/hello/grep?q=memory&shards=0-2,0-2,0").ok(&found); len(found.Lines) != len(want) {
		t.Errorf("shards are searched more than once: %+v", found)
	}
	c.get("/v1/jobs/hello/grep").problem(400, "invalid", "q is missing")
	c.get("/v1/jobs/hello/grep?q=x&stage=mian").problem(404, "not_found", `Did you mean "main"?`)
}

// A success with an exit code other than 0 is stored both in the shard and in its history.
func TestSearchVisitsEachAttemptOnce(t *testing.T) {
	c := newCluster(t)
	c.submit("name: hello\nexit_codes: {1: ok}\nrun: echo\n")
	c.fail("n3", "j7k3q9", 0, 0, 1)
	var searched []task.ExecutionID
	c.call = func(_ context.Context, _ nodeID, _ transport.Method, request, _ any) error {
		searched = request.(*transport.SearchLogsRequest).Executions
		return nil
	}
	if c.get("/v1/jobs/hello/grep?q=x").ok(nil); len(searched) != 1 {
		t.Errorf("searched %v, want one attempt", searched)
	}
}

// The search takes the copy that has the most of a log, and names the attempts whose output it has not seen to its end.
func TestSearchSaysWhatIsMissing(t *testing.T) {
	c := newCluster(t)
	c.submit("name: hello\nshards: 4\nrun: echo\n")
	for shard := range 3 {
		c.fail("n3", "j7k3q9", 0, shard, 1) // execution ids x1 to x3
	}
	c.run("n3", "j7k3q9", 0, 3) // x4 has not started
	type ids = []task.ExecutionID
	line := func(x task.ExecutionID, text string) transport.FoundLine {
		return transport.FoundLine{Execution: x, Text: text}
	}
	replies := map[nodeID]transport.SearchLogsReply{
		"n1": {Cut: ids{"x1", "x2"}, Missing: ids{"x3"}, Found: []transport.FoundLine{line("x1", "a"), line("x2", "c"), line("x2", "d")}},
		"n2": {Missing: ids{"x2", "x3"}, Found: []transport.FoundLine{line("x1", "a"), line("x1", "b")}},
		"n3": {Cut: ids{"x1", "x2"}, Missing: ids{"x3", "x4"}, Found: []transport.FoundLine{line("x2", "c")}},
	}
	c.call = func(_ context.Context, to nodeID, _ transport.Method, _, reply any) error {
		r, answers := replies[to]
		if !answers {
			return task.NewProblem(task.ErrNoLeader, "no answer", "")
		}
		*reply.(*transport.SearchLogsReply) = r
		return nil
	}
	var found transport.FoundOutput
	c.get("/v1/jobs/hello/grep?q=x").ok(&found)
	if got := task.Map(found.Lines, func(l transport.OutputLine) string { return l.Text }); !slices.Equal(got, []string{"a", "b", "c", "d"}) {
		t.Errorf("found %q", got)
	}
	const want = "Not searched, because no machine that answers has the output: main/2#1. Searched only in part, because the end of the output is missing: main/1#1."
	if found.Note != want {
		t.Errorf("%q", found.Note)
	}
}
