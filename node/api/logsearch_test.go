package api

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// storedLog is a log on one machine.
type storedLog struct {
	text    string
	open    bool // it has no mark of its end
	dropped int64
}

// search returns what a machine answers to LogRequest.Find.
func (l storedLog) search(r *transport.LogRequest) transport.LogReply {
	reply := transport.LogReply{Next: r.From, Typed: true, Searched: true}
	if r.From == 0 {
		reply.Dropped = l.dropped
	}
	for line := range strings.Lines(l.text[min(int(r.From), len(l.text)):]) {
		if strings.Contains(strings.ToLower(line), r.Find) {
			if len(reply.Found) == r.Limit {
				return reply
			}
			reply.Found = append(reply.Found, apitype.FoundLine{Offset: reply.Next, Time: noon.UnixMilli(), Text: strings.TrimSpace(line)})
		}
		reply.Next += int64(len(line))
	}
	reply.Done, reply.Ended = true, !l.open
	return reply
}

// disks has the logs and copies of each machine that answers.
type disks map[nodeID]map[task.ExecutionID]storedLog

// searchIn answers searches as the machines do.
func (c *cluster) searchIn(d disks) {
	answer := func(to nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		log, has := d[to][r.Execution]
		switch {
		case d[to] == nil:
			return transport.LogReply{}, task.NewProblem(task.ErrNoLeader, "no answer", "")
		case !has:
			return transport.LogReply{}, task.ErrNotFound
		case r.Find == "":
			c.t.Errorf("%s was asked for all of %s", to, r.Execution)
		}
		return log.search(r), nil
	}
	c.logNode(answer)
}

func (c *cluster) grep(query string) (found apitype.FoundOutput) {
	c.get("/v1/jobs/hello/grep?" + query).ok(&found)
	return found
}

func describeLines(lines []apitype.OutputLine) string {
	return strings.Join(task.Map(lines, func(l apitype.OutputLine) string {
		return fmt.Sprintf("%d#%d@%d %s", l.Shard, l.Attempt, l.Offset, l.Text)
	}), ", ")
}

// The logs of a silent machine are searched in their copies, without duplicate matches.
func TestSearchInAllOutput(t *testing.T) {
	c := newCluster(t)
	c.submit("name: hello\nretry: {jitter: 0%, initial: 0}\nshards: 3\nrun: echo\n")
	c.fail("n3", "j7k3q9", 0, 0, 1) // execution id x1
	c.do(1)
	c.run("n1", "j7k3q9", 0, 0, 1) // execution ids x2 and x3
	first := storedLog{text: "start\nOut of memory\n"}
	c.searchIn(disks{"n1": {"x1": first, "x2": {text: "memory is fine\n"}, "x3": {text: "nothing\n"}}, "n2": {"x1": first}})
	const want = "0#1@6 Out of memory, 0#2@0 memory is fine"
	if found := c.grep("q=memory"); describeLines(found.Lines) != want || found.More || found.Note != "" || !found.Lines[0].Time.Equal(noon) || found.Lines[0].Stage != "main" {
		t.Errorf("%+v", found)
	}
	if found := c.grep("q=memory&limit=1"); len(found.Lines) != 1 || !found.More {
		t.Errorf("%+v", found)
	}
	if found := c.grep("q=memory&shards=1-2"); len(found.Lines) != 0 || found.Note != "" {
		t.Errorf("%+v", found)
	}
	// Thousands of repeated ranges would hold the ledger's lock for a minute.
	if found := c.grep("q=memory&shards=0-2,0-2,0"); describeLines(found.Lines) != want {
		t.Errorf("shards are searched more than once: %+v", found)
	}
	c.get("/v1/jobs/hello/grep").problem(400, "invalid", "q is missing")
	c.get("/v1/jobs/hello/grep?q=x&limit=many").problem(400, "invalid", "limit")
	c.get("/v1/jobs/hello/grep?q=x&stage=mian").problem(404, "not_found", `Did you mean "main"?`)
}

// A success with an exit code other than 0 is stored both in the shard and in its history.
func TestSearchVisitsEachAttemptOnce(t *testing.T) {
	c := newCluster(t)
	c.submit("name: hello\nexit_codes: {1: ok}\nrun: echo\n")
	c.fail("n3", "j7k3q9", 0, 0, 1)
	c.searchIn(disks{"n3": {"x1": {text: "x\n"}}})
	if found := c.grep("q=x"); len(found.Lines) != 1 {
		t.Errorf("found %+v, want one line", found)
	}
}

// The search takes the copy that has the most of a log, and names the attempts whose output it has not seen whole.
func TestSearchSaysWhatIsMissing(t *testing.T) {
	const host = "n3"
	c := newCluster(t)
	c.submit("name: hello\nshards: 5\nrun: echo\n")
	for shard := range 4 {
		c.fail(host, "j7k3q9", 0, shard, 1) // execution ids x1 to x4
	}
	c.run(host, "j7k3q9", 0, 4) // x5 has printed nothing
	c.searchIn(disks{
		"n1": {"x1": {text: "xa\n", open: true}, "x2": {text: "xc\nxd\n", open: true}},
		"n2": {"x1": {text: "xa\nxb\n"}},
		host: {"x1": {text: "xa\n", open: true}, "x2": {text: "xc\n", open: true}, "x4": {text: "xe\n", dropped: 9}, "x5": {open: true}},
	})
	found := c.grep("q=x")
	if got := describeLines(found.Lines); got != "0#1@0 xa, 0#1@3 xb, 1#1@0 xc, 1#1@3 xd, 3#1@0 xe" {
		t.Errorf("found %s", got)
	}
	notes := strings.Split(found.Note, "Not all output of ")[1:]
	wants := []string{"main/1#1 was searched: its machine was lost", "no other machine has a copy", "main/3#1 was searched: its middle"}
	if !slices.EqualFunc(notes, wants, strings.Contains) || !strings.HasPrefix(notes[1], "main/2#1 ") {
		t.Errorf("%q", found.Note)
	}
}

// Whatever the limit, and wherever a page ends, the lines are the first ones by shard, attempt and offset.
func TestSearchFindsTheFirstLinesInRandomJobs(t *testing.T) {
	tier.Slow(t)
	for seed := range uint64(20) {
		dice, c := rand.New(rand.NewPCG(seed, 0)), newCluster(t)
		const shards = 20
		c.submit(fmt.Sprintf("name: hello\nretry: {attempts: 9, jitter: 0%%, initial: 0}\nshards: %d\nrun: echo\n", shards))
		d, lines, tries := disks{"n1": {}, "n3": {}, "n4": {}}, make([][]apitype.OutputLine, shards), make([]int, shards)
		for fence := range task.Fence(24) {
			shard, host, text := dice.IntN(shards), []nodeID{"n1", "n3", "n4"}[dice.IntN(3)], ""
			c.fail(host, "j7k3q9", 0, shard, 1)
			c.do(1)
			tries[shard]++
			for range dice.IntN(8) {
				word := []string{"hay", "needle"}[dice.IntN(2)]
				if word == "needle" {
					lines[shard] = append(lines[shard], apitype.OutputLine{Shard: shard, Attempt: tries[shard], Offset: int64(len(text)), Text: word})
				}
				text += word + "\n"
			}
			d[host][(fence + 1).Execution()] = storedLog{text: text}
		}
		c.searchIn(d)
		all := slices.Concat(lines...)
		for _, limit := range []int{1, 2, 5, 17, len(all), len(all) + 1} {
			found := c.grep(fmt.Sprintf("q=needle&limit=%d", limit))
			if got, want := describeLines(found.Lines), describeLines(all[:min(limit, len(all))]); got != want || found.More != (limit <= len(all)) || found.Note != "" {
				t.Fatalf("seed %d, limit %d: more %v, note %q\ngot  %s\nwant %s", seed, limit, found.More, found.Note, got, want)
			}
		}
	}
}

// A command gives up on a node that is silent for 10 s. The search waits longer for a machine that hangs, but only once.
func TestCommandOutlastsTheWaitForALostMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.submit("name: hello\nshards: 50\nrun: echo\n")
		for shard := range 50 {
			c.fail("n3", "j7k3q9", 0, shard, 1)
		}
		c.call = func(ctx context.Context, to nodeID, _ transport.Method, _, _ any) error {
			if to != "n3" {
				return task.ErrNotFound
			}
			<-ctx.Done()
			return task.ErrNoLeader
		}
		command, cancel := transport.WithStallTimeout(t.Context(), sysclock.New(), 10*time.Second)
		defer cancel()
		start := time.Now()
		var found apitype.FoundOutput
		c.serve(httptest.NewRequestWithContext(WithBy(command, "anna"), "GET", "/v1/jobs/hello/grep?q=x", nil)).ok(&found)
		if took := time.Since(start); !strings.Contains(found.Note, "nas does not answer") || took > 25*time.Second {
			t.Errorf("after %s: %+v", took, found)
		}
	})
}
