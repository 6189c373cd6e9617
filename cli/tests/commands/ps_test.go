package commands

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/golden"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// atWork gives a fake machine the cluster of home, with tasks of each kind.
func atWork(b *fakeMachine) {
	home(b)
	add := func(node int, job task.JobID, name string, shard apitype.ShardView) *apitype.LeaseView {
		n := b.api.view.Nodes[node]
		shard.Stage, shard.Shard, shard.Attempt, shard.Node, shard.NodeName = "main", len(b.api.leases), 1, n.ID, n.Name
		shard.State, shard.LeaseSeconds = "running", new(78.0)
		b.api.leases = append(b.api.leases, apitype.LeaseView{Job: job, JobName: name, ShardView: shard, By: "anna@mini-1", ElapsedSeconds: new(252.0)})
		return &b.api.leases[len(b.api.leases)-1]
	}
	add(2, "j7k3q9", "transcode", apitype.ShardView{Item: "in/\x1b[31mred\n100%s/" + strings.Repeat("long ", 9) + ".mov", Progress: "30%"})
	add(2, "j7jw01", "backup", apitype.ShardView{Progress: "running setup on nas"}).Schedule = "backup"
	add(0, "j7k2xz", "score", apitype.ShardView{Item: "d.wav", Batch: &apitype.BatchView{Items: 20, Done: 3}})
	add(0, "j7k2xz", "score", apitype.ShardView{Range: &task.ShardRange{Start: 100, End: 200}})
	add(0, "j7h2aa", "short", apitype.ShardView{}).Queued = true
	add(0, "j7h2aa", "short", apitype.ShardView{}).Queued = true
	add(3, "j7h2ab", "train", apitype.ShardView{FrozenSeconds: new(5.0)})
}

func TestGoldenPs(t *testing.T) {
	b := newFakeMachine(t)
	atWork(b)
	var all strings.Builder
	for _, line := range []string{"ps", "ps nas -o wide", "ps -o name", "ps pc-win -o json", "ps nas -q", "ps mini-2", "node show nas",
		"top", "node top nas", "ls --on nas", "ssh nas", "exec -it nas bash", "run -it -- bash"} {
		b.run(strings.Fields(line)...)
		all.WriteString("$ lanjobs " + line + "\n" + b.transcript() + "\n")
	}
	golden.Compare(t, "ps.txt", all.String())
}

func TestPsNeedsOneRequest(t *testing.T) {
	b := newFakeMachine(t)
	atWork(b)
	b.expect(exit.Done, "ps")
	if len(b.api.Requests) != 1 {
		t.Errorf("%+v", b.api.Requests)
	}
}

func TestWatchDoesNotRepeatATaskAsTimePasses(t *testing.T) {
	for _, line := range []string{"ps", "ps -o json", "node show nas"} {
		synctest.Test(t, func(t *testing.T) {
			b := newFakeMachine(t)
			atWork(b)
			b.api.Refuse = func(*http.Request) error {
				*b.api.leases[0].ElapsedSeconds++
				return nil
			}
			b.expect(exit.TimedOut, strings.Fields(line+" --watch --timeout 5s")...)
			if n := strings.Count(b.out.String(), "transcode"); n != 1 {
				t.Errorf("%s has printed the task %d times:\n%s", line, n, b.out)
			}
		})
	}
}

func TestAShellAloneAtATerminalGetsANote(t *testing.T) {
	synctest.Test(t, testAShellAloneAtATerminalGetsANote)
}

func testAShellAloneAtATerminalGetsANote(t *testing.T) {
	for line, noted := range map[string]bool{"-- bash": true, "-- python3": true, "-- bash x.sh": false, "-- hostname": false} {
		b := newFakeMachine(t)
		b.atTerminal("")
		quick(t, b, strings.Fields(line)...)
		if strings.Contains(b.err.String(), "ssh") != noted {
			t.Errorf("%s: %s", line, b.err)
		}
	}
}
