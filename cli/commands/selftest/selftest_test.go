package selftest

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	urfave "github.com/urfave/cli/v2"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/commands/intask"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/memnet"
)

// fakeCluster is the API of a cluster with one machine. Its zero value passes the test.
type fakeCluster struct {
	state    string             // of the machine
	running  int                // its tasks
	work     *apitype.ShardView // the shard of the first stage
	transfer string
	corrupts bool   // the result has other content
	output   string // of the cancelled task
	hangs    string // requests whose path has this text get no answer

	input                         []byte
	submitted, cancelled, deleted bool
}

func (f *fakeCluster) node() apitype.NodeView {
	return apitype.NodeView{ID: "n1", Name: "pc", State: cmp.Or(f.state, apitype.NodeReady), Slots: 1, Running: f.running}
}

func endedAs(state string, code int, tail string) *apitype.ShardView {
	return &apitype.ShardView{CheckpointSeq: 1, History: []apitype.AttemptView{{State: state, ExitCode: &code, Reason: state, Tail: tail}}}
}

func (f *fakeCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Context().Err() != nil || f.hangs != "" && strings.Contains(r.URL.Path, f.hangs) {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	w, reply := httptest.NewRecorder(), f.reply(r)
	data, raw := reply.([]byte)
	if !raw {
		data, _ = json.Marshal(reply)
	}
	w.Body.Write(data)
	return w.Result(), nil
}

func (f *fakeCluster) reply(r *http.Request) any {
	switch path := strings.TrimPrefix(r.URL.Path, "/v1/jobs/j1"); {
	case path == "/v1/files/missing" && f.input == nil:
		var asked apitype.FilesBody
		_ = json.NewDecoder(r.Body).Decode(&asked)
		return apitype.MissingView{Arrived: map[task.Sum]int64{asked.Files[0].Sum: 0}}
	case r.Method == http.MethodPut:
		f.input, _ = io.ReadAll(r.Body)
	case path == "/v1/jobs":
		f.submitted = true
		return apitype.SubmitReply{ID: "j1"}
	case path == "/v1/nodes/n1":
		return f.node()
	case path == "/shards/work/0":
		return cmp.Or(f.work, endedAs("succeeded", 0, ""))
	case strings.HasPrefix(path, "/results/"):
		if !f.corrupts {
			slices.Reverse(f.input)
		}
		return f.input
	case path == "/shards/wait/0" && f.cancelled:
		return endedAs("cancelled", 0, "")
	case path == "/shards/wait/0":
		return apitype.ShardView{CheckpointSeq: 1}
	case strings.HasSuffix(path, "/log"):
		return []byte(cmp.Or(f.output, intask.SelfTestStopped))
	case r.Method == http.MethodDelete:
		f.cancelled = true
	case path == "/delete":
		f.deleted = f.cancelled
	case path == "":
		return apitype.JobView{State: task.JobCancelled, Transfer: f.transfer}
	}
	return struct{}{}
}

func (f *fakeCluster) call() *command.Call {
	clock := memnet.NewClock()
	return &command.Call{Clock: clock, API: &client.Client{Conn: f, Clock: clock}, Host: &host.Host{}, Screen: &screen.Screen{Quiet: true}, Report: report.New(&screen.Screen{Quiet: true}),
		Flags: urfave.NewContext(nil, &flag.FlagSet{}, nil)}
}

func TestTheRowNamesTheStepAndTheCause(t *testing.T) {
	pending := &apitype.ShardView{State: "pending", Why: "the reason"}
	for name, tc := range map[string]struct {
		cluster    fakeCluster
		cells, why string
	}{
		"works":             {fakeCluster{}, "ok ok ok ok ok", ""},
		"asleep":            {fakeCluster{state: apitype.NodeAsleep}, "- - - - -", "node wake pc"},
		"drained":           {fakeCluster{state: apitype.NodeDraining}, "- - - - -", "draining"},
		"busy":              {fakeCluster{work: pending, running: 1}, "- - - - -", "busy"},
		"older":             {fakeCluster{work: endedAs("failed", 2, `no command "selftest"`)}, "- - - - -", "too old"},
		"silent":            {fakeCluster{state: apitype.NodeSilent}, "- failed - - -", "does not answer"},
		"just switched off": {fakeCluster{work: endedAs("not_confirmed", 0, "")}, "- failed - - -", "does not answer"},
		"idle, no start":    {fakeCluster{work: pending}, "- failed - - -", "the reason"},
		"panics":            {fakeCluster{work: endedAs("failed", 2, "panic: x\nselftest.go")}, "- failed - - -", "panic: x"},
		"full disk":         {fakeCluster{work: endedAs("no_room", 0, "")}, "failed - - - -", "no_room"},
		"file hangs":        {fakeCluster{work: &apitype.ShardView{}, transfer: "3%"}, "failed - - - -", "3%"},
		"no checkpoint":     {fakeCluster{work: endedAs("failed", intask.ExitNoCheckpoint, "refused")}, "ok ok failed - -", "refused"},
		"saving hangs":      {fakeCluster{work: &apitype.ShardView{CheckpointSeq: 1}}, "ok ok ok failed -", "not done"},
		"download hangs":    {fakeCluster{hangs: "/results/"}, "ok ok ok failed -", "not done"},
		"corrupt result":    {fakeCluster{corrupts: true}, "ok ok ok failed -", "other content"},
		"no signal":         {fakeCluster{output: "\n"}, "ok ok ok ok ok", "killed"},
		"does not end":      {fakeCluster{hangs: "/wait/"}, "ok ok ok ok failed", "not done"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, began := &tc.cluster, time.Now()
				end, err := testMachine(t.Context(), f.call(), f.node())
				got := strings.Join(task.Map(steps, func(s Step) string { return cells[end.of(s)].Text }), " ")
				if err != nil || got != tc.cells || !strings.Contains(end.why, tc.why) {
					t.Errorf("got %q, %q, %v; want %q, %q", got, end.why, err, tc.cells, tc.why)
				}
				if took := time.Since(began); f.submitted != f.deleted || took > time.Minute {
					t.Errorf("submitted %v and deleted %v after %s", f.submitted, f.deleted, took)
				}
			})
		})
	}
}

func TestAnInterruptedTestDeletesItsJob(t *testing.T) {
	for _, after := range []time.Duration{0, time.Second} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), after)
			defer cancel()
			f, began := &fakeCluster{hangs: "/shards/"}, time.Now()
			if _, err := testMachine(ctx, f.call(), f.node()); err != nil || !f.deleted || time.Since(began) != after {
				t.Errorf("interrupted after %s: deleted %v after %s, %v", after, f.deleted, time.Since(began), err)
			}
		})
	}
}

func TestExitCode(t *testing.T) {
	for outcomes, want := range map[[2]Outcome]int{{Passed, Skipped}: exit.Done, {Passed, Failed}: exit.Bad, {Skipped, Skipped}: exit.Bad} {
		if _, code := answer([]Row{{Outcome: outcomes[0]}, {Outcome: outcomes[1]}}); code != want {
			t.Errorf("%v: exit %d, want %d", outcomes, code, want)
		}
	}
}
