package commands

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

func TestStatusHealth(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.Done, "status")
	b.says()
	home(b)
	b.api.view.Health = "degraded"
	b.expect(exit.Bad, "status")
	b.api.leader = false
	b.expect(exit.Unreachable, "status")
	b.says()
	b.expect(exit.Unreachable, "status", "-o", "json")
	b.expect(exit.NotFound, "ls", "--cluster", "garage")
	b.says()
}

func TestSubmitStartsNode(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	b.write("job.yaml", helloFile)
	b.expect(exit.NoNode, "submit", "--no-start", "job.yaml")
	b.expect(exit.NoNode, "submit", "--cluster", "home", "job.yaml")
	if len(b.launched) != 0 {
		t.Fatalf("started %q", b.launched)
	}
	b.expect(exit.Done, "submit", "job.yaml")
	if b.out.String() != "j000001\n" || len(b.launched) != 1 || strings.Join(b.launched[0], " ") != "serve --data-dir "+b.w.Host.Nodes.Config().DataDir {
		t.Errorf("output %q, started %q", b.out, b.launched)
	}
	b.says()
	b.expect(exit.Done, "submit", "job.yaml", "-q")
	if len(b.launched) != 1 || b.err.String() != "" {
		t.Errorf("started %q, stderr %q", b.launched, b.err)
	}
}

// TestDryRun: a dry run also asks the node here, and submits nothing.
func TestDryRun(t *testing.T) {
	b := newFakeMachine(t)
	b.write("job.yaml", helloFile)
	b.api.note = "no machine can run it now: gpu=true, 0 of 4"
	b.expect(exit.Done, "submit", "job.yaml", "--dry-run")
	b.says()
	if len(b.api.jobs) != 0 || b.out.String() != "" {
		t.Errorf("%d jobs, output %q", len(b.api.jobs), b.out)
	}
}

// TestNodeDoesNotStart: the error shows what the node has logged since this start.
func TestNodeDoesNotStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		b.write("job.yaml", helloFile)
		log := filepath.Join(b.w.Host.Nodes.Config().DataDir, host.LogName)
		if err := os.MkdirAll(filepath.Dir(log), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(log, []byte("lanjobs: an old line\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		b.w.Host.Launch = func(string, []string, string) (<-chan error, error) {
			f, err := os.OpenFile(log, os.O_APPEND|os.O_WRONLY, 0o600)
			if err != nil {
				return nil, err
			}
			_, _ = f.WriteString("the disk is full\n")
			exited := make(chan error, 1)
			exited <- errors.New("exit status 1")
			return exited, f.Close()
		}
		b.expect(exit.Bad, "submit", "job.yaml")
		b.says()
		if strings.Contains(b.err.String(), "old line") {
			t.Errorf("tells of an earlier start: %s", b.err)
		}
		b.w.Host.Launch = func(string, []string, string) (<-chan error, error) { return make(chan error), nil }
		start := time.Now()
		b.expect(exit.Bad, "submit", "job.yaml")
		if took := time.Since(start); took > host.StartTimeout+time.Second {
			t.Errorf("waited %s", took)
		}
	})
}

// TestNodeStartsSlowly: a node whose disk needs a minute for the start has not failed.
func TestNodeStartsSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		b.write("job.yaml", helloFile)
		b.w.Host.Launch = func(string, []string, string) (<-chan error, error) {
			b.up = true
			b.api.change(func() { b.api.gone = true })
			time.AfterFunc(time.Minute, func() { b.api.change(func() { b.api.gone = false }) })
			return make(chan error), nil
		}
		b.expect(exit.Done, "submit", "job.yaml")
		b.says()
	})
}

func TestInit(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	b.expect(exit.Done, "init", "--name", "garage", "--listen", "192.168.1.5", "--node-name", "mini")
	b.says()
	if b.created.Listen != "192.168.1.5:7420" || strings.Join(b.launched[0][3:], " ") != "--listen 192.168.1.5:7420 --node-name mini" {
		t.Errorf("created %+v, started %q", b.created, b.launched)
	}
	b.expect(exit.Conflict, "init")
	b.says()
}

// TestInitTakesTheNameAsAnOperand: "lanjobs init garage" is what people type first.
func TestInitTakesTheNameAsAnOperand(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.Done, "init", "garage")
	if b.api.view.Name != "garage" {
		t.Errorf("the cluster is called %q", b.api.view.Name)
	}
	newFakeMachine(t).expect(exit.BadUsage, "init", "garage", "--name", "home")
	newFakeMachine(t).expect(exit.BadUsage, "init", "My garage")
}

// TestInitKeepsJobs: init turns a running node into a cluster and does not replace it.
func TestInitKeepsJobs(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.Done, "init")
	if b.created != nil || len(b.launched) > 0 || b.api.view.Name != "home" {
		t.Errorf("created %v, started %q", b.created, b.launched)
	}
	b = newFakeMachine(t)
	b.up = false
	b.settle("")
	b.expect(exit.Done, "init", "-o", "json")
	if b.created == nil || len(b.launched) != 1 {
		t.Errorf("created %v, started %q", b.created, b.launched)
	}
	b.wants("stdout", b.out.String(), `"ca_fingerprint": "3F9A-7C21-0B4E"`)
}

func TestInitForeground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		time.AfterFunc(time.Second, func() { b.breakDown() })
		b.expect(exit.Bad, "init", "--foreground")
		b.wants("stderr", b.err.String(), "lanjobs: disk full")
		b.wants("stdout", b.out.String(), "is ready")
	})
}

func TestJoin(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	b.api.view.Sentence = "2 machines: not yet fault tolerant, a third one makes it so"
	b.api.view.Nodes = []apitype.NodeView{{ID: "n1", Name: "pc-win", Role: "worker", State: "ready"}}
	b.w.Input.Stdin = strings.NewReader("LJ1-abc\n")
	b.expect(exit.Done, "join", "mini-1.local", "--token-file", "-", "--node-name", "pc-win", "--label", "gpu=true", "--worker")
	if strings.Join(b.joined, " ") != "mini-1.local:7420 LJ1-abc pc-win" || strings.Join(b.launched[0][3:], " ") != "--node-name pc-win --label gpu=true" {
		t.Errorf("joined %q, started %q", b.joined, b.launched)
	}
	b.says()
}

// TestJoinPrintsTheRole: a machine joins as a worker and gets its role a moment later. join prints that role.
func TestJoinPrintsTheRole(t *testing.T) {
	for _, c := range []struct {
		then   string // the machine's role after one second
		others int
		voters int // the number of voters after two seconds
	}{
		{"standby", 1, 1}, {"standby", 2, 1}, {"voter", 2, 3}, {"standby", 3, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newFakeMachine(t)
			b.up = false
			b.api.view.Sentence, b.api.view.Voters = "x", 1
			b.api.view.Nodes = []apitype.NodeView{{ID: "n1", Name: "pc-win", Role: "worker", State: "ready"}}
			for range c.others {
				b.api.view.Nodes = append(b.api.view.Nodes, apitype.NodeView{ID: "n2", Role: "voter", State: "ready"})
			}
			self := func(role string) {
				b.api.change(func() {
					nodes := slices.Clone(b.api.view.Nodes)
					nodes[0].Role = role
					b.api.view.Nodes = nodes
				})
			}
			time.AfterFunc(time.Second, func() { self("standby") })
			time.AfterFunc(2*time.Second, func() { self(c.then); b.api.change(func() { b.api.view.Voters = c.voters }) })
			b.w.Input.Stdin = strings.NewReader("LJ1-abc\n")
			b.expect(exit.Done, "join", "mini-1.local", "--token-file", "-")
			b.says("that becomes", c.then)
		})
	}
}

// TestJoinReplacesAStandaloneNode: a machine whose own node has unfinished jobs does not join.
func TestJoinReplacesAStandaloneNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.api.view.Nodes = []apitype.NodeView{{ID: "n1", Name: "mini-1", Role: "voter", State: "ready"}}
		j := b.api.add(task.Spec{Name: "a"})
		b.expect(exit.Conflict, "join", "nas", "--token", "LJ1-abc")
		b.says()
		if b.api.gone {
			t.Fatal("it was told to leave all the same")
		}
		j.view.State, b.api.view.Name = task.JobSucceeded, "garage"
		b.expect(exit.Conflict, "join", "nas", "--token", "LJ1-abc")
		b.says()
		b.api.view.Name = ""
		b.expect(exit.Done, "join", "nas", "--token", "LJ1-abc")
		last := b.api.Requests
		left := false
		for _, r := range last {
			left = left || r.Path == "/v1/leave"
		}
		if !left || len(b.joined) == 0 {
			t.Errorf("left %t, joined %q", left, b.joined)
		}
	})
}

func TestJoinOverStoppedNode(t *testing.T) {
	for _, cluster := range []string{"", "garage"} {
		b := newFakeMachine(t)
		b.up = false
		b.settle(cluster)
		b.expect(exit.Conflict, "join", "nas", "--token", "LJ1-abc")
		b.says("beside", cmp.Or(cluster, "no cluster"))
		b.expect(exit.Done, "join", "nas", "--token", "LJ1-abc", "--replace")
		if len(b.joined) == 0 {
			t.Error("has not joined")
		}
	}
}

func TestServeWarnsThatAMemberKeepsItsName(t *testing.T) {
	for name, warns := range map[string]bool{"": false, "mini-1": false, "attic": true} {
		b := newFakeMachine(t)
		b.settle("home")
		b.w.Host.Nodes.Open = func(context.Context, local.Config) (host.Node, error) { return leavingNode{}, nil }
		args := []string{"serve"}
		if name != "" {
			args = append(args, "--node-name", name)
		}
		b.expect(exit.Done, args...)
		if strings.Contains(b.err.String(), "--node-name") != warns {
			t.Errorf("%q logs %q", args, b.err.String())
		}
	}
}

// settle writes the identity of a node that does not run to the data folder.
func (b *fakeMachine) settle(cluster string) {
	b.t.Helper()
	self := identity.New("mini-1")
	if cluster != "" {
		info, ca, err := identity.NewCluster(cluster)
		if err != nil {
			b.t.Fatal(err)
		}
		csr, err := self.CSR()
		if err != nil {
			b.t.Fatal(err)
		}
		cert, err := ca.Issue(csr, self.NodeID)
		if err != nil {
			b.t.Fatal(err)
		}
		if err := self.Adopt(info, cert); err != nil {
			b.t.Fatal(err)
		}
	}
	dir := b.w.Host.Nodes.Config().DataDir
	if err := errors.Join(os.MkdirAll(dir, 0o700), self.Save(dir)); err != nil {
		b.t.Fatal(err)
	}
}

func TestLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		home(b)
		b.w.Clock = testClock{}
		b.expect(exit.BadUsage, "leave")
		b.w.Input.TTY, b.w.Input.Stdin = true, strings.NewReader("n\n")
		b.expect(exit.Bad, "leave")
		b.w.Input.Stdin = strings.NewReader("yes\n")
		b.api.leaving = 40 * time.Second
		b.expect(exit.Done, "leave")
		b.api.leaving = 0
		b.wants("stdout", b.out.String(), `mini-1 has left "home"`)
		b.wants("stderr", b.err.String(), "The data folder is "+b.w.Host.Nodes.Config().DataDir)
		b.says()
		// The node closes its socket first and moves its data a little later.
		b.api.gone = false
		b.settle("home")
		const betweenTwoPolls = 3*time.Second + time.Microsecond // Windows cannot delete a file that the command is reading
		time.AfterFunc(betweenTwoPolls, func() { _ = os.RemoveAll(b.w.Host.Nodes.Config().DataDir) })
		start := time.Now()
		b.expect(exit.Done, "leave", "-y")
		if took := time.Since(start); took < 3*time.Second || took > 5*time.Second {
			t.Errorf("waited %s", took)
		}
	})
}

// The socket and the identity are gone long before the node has moved its other files.
func TestLeaveWaitsForTheEndOfTheNode(t *testing.T) {
	for _, isService := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			b := withServices(t)
			home(b)
			b.up = true
			b.w.Clock = testClock{}
			dir := b.w.Host.Nodes.Config().DataDir
			b.api.process = apitype.ProcessView{PID: 7, Service: isService, DataDir: dir}
			unit := &b.services.machine.state
			unit.Installed, unit.Running, unit.DataDir = isService, isService, dir
			processEnd := time.Now().Add(30 * time.Second)
			hasEnded := func() bool {
				if time.Since(processEnd) > 10*time.Second {
					unit.Running = false
				}
				return time.Now().After(processEnd)
			}
			b.w.Host.Watch = func(context.Context, string, int) func() bool { return hasEnded }
			b.expect(exit.Done, "leave", "-y")
			if !hasEnded() || unit.Running {
				t.Errorf("the process has ended: %t; the service runs: %t", hasEnded(), unit.Running)
			}
		})
	}
}

func TestLeaveSaysIfItCannotSeeTheEndOfTheNode(t *testing.T) {
	b := newFakeMachine(t)
	home(b)
	b.w.Host.Watch = func(context.Context, string, int) func() bool { return nil }
	b.expect(exit.Done, "leave", "-y")
	b.wants("stderr", b.err.String(), "may still be moving")
}

func TestNodeRm(t *testing.T) {
	b := newFakeMachine(t)
	home(b)
	b.expect(exit.NotFound, "node", "rm", "nass", "-y")
	b.wants("stderr", b.err.String(), `no node "nass".`)
	b.expect(exit.Done, "node", "rm", "mini-2", "--yes")
	if b.api.view.Nodes[1].State != "left" {
		t.Error("still there")
	}
}

func TestDrainWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		home(b)
		b.w.Clock = testClock{}
		time.AfterFunc(10*time.Second, func() { b.api.change(func() { b.api.view.Nodes[2].Running = 0 }) })
		start := time.Now()
		b.expect(exit.Done, "node", "drain", "nas", "--wait", "--deadline", "90s", "--reason", "new disk")
		if took := time.Since(start); took < 10*time.Second || took > 12*time.Second {
			t.Errorf("waited %s", took)
		}
		body := ""
		for _, r := range b.api.Requests {
			if strings.HasSuffix(r.Path, "/drain") {
				body = r.Body
			}
		}
		if body != `{"deadline_seconds":90,"reason":"new disk"}` {
			t.Errorf("sent %s", body)
		}
	})
}

func TestCancel(t *testing.T) {
	b := newFakeMachine(t)
	for _, name := range []string{"a", "b", "c"} {
		b.api.add(task.Spec{Name: name})
	}
	b.expect(exit.NotFound, "cancel", "a", "b", "nonsense", "-y")
	for _, j := range b.api.jobs {
		if j.view.State.Final() {
			t.Fatalf("a wrong name among several stopped %s", j.view.Name)
		}
	}
	b.expect(exit.Done, "cancel", "a", "--reason", "too hot")
	b.wants("stdout", b.out.String(), "a j000001 cancelled\n")
	if b.api.jobs[0].view.Reason != "too hot" {
		t.Errorf("reason %q", b.api.jobs[0].view.Reason)
	}
	b.w.Input.TTY, b.w.Input.Stdin = true, strings.NewReader("y\n")
	b.expect(exit.Done, "cancel", "b", "c", "-o", "json")
	b.wants("stderr", b.err.String(), "Cancel 2 jobs? [y/N]")
	b.wants("stdout", b.out.String(), `"kind": "JobList"`)
	b.expect(exit.Done, "cancel", "a")
	b.says()
}

func TestRetryBody(t *testing.T) {
	for line, want := range map[string]string{
		"retry v":                     `{}`,
		"retry v --dead --from-start": `{"dead":true,"from_start":true}`,
		"retry v --all -y":            `{"all":true}`,
		"retry v/b/1,3-5":             `{"stage":"b","shards":[{"first":1,"last":1},{"first":3,"last":5}]}`,
	} {
		b := newFakeMachine(t)
		b.api.add(task.Spec{Name: "v", Stages: []task.StageSpec{{Name: "a", Shards: 1}, {Name: "b", Shards: 9}}})
		b.expect(exit.Done, strings.Fields(line)...)
		if last := b.api.Requests[len(b.api.Requests)-1]; last.Body != want || last.Path != "/v1/jobs/j000001/retry" || last.ID == "" {
			t.Errorf("%s sent %s %s to %s", line, last.ID, last.Body, last.Path)
		}
	}
}

func TestServe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		time.AfterFunc(time.Second, func() { b.breakDown() })
		b.expect(exit.Bad, "serve", "--label", "gpu=true", "--slots", "3", "--tempo", "2.5", "--log-format", "json", "--listen", ":7421", "--node-name", "nas")
		cfg := b.inside.cfg
		if cfg.Embedded || cfg.Slots != 3 || cfg.Tempo != 2.5 || cfg.Listen != "[::]:7421" || cfg.Name != "nas" || cfg.Labels[0].Value != "true" || cfg.Log == nil || cfg.Clock == nil {
			t.Errorf("%+v", cfg)
		}
	})
}

// TestStuckNode: a command gives up on a node that accepts requests and never answers.
func TestStuckNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.w.Machine.Socket = func(string) http.RoundTripper {
			return transport.HandlerConn{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })}
		}
		b.w.Screen.ErrTTY = true
		start := time.Now()
		b.expect(exit.Unreachable, "status")
		if took := time.Since(start); took > time.Minute {
			t.Errorf("waited %s", took)
		}
		b.wants("stderr", b.err.String(), "contacting the local node")
		b.says()
	})
}

func TestCompletionLive(t *testing.T) { synctest.Test(t, testCompletionLive) }

func testCompletionLive(t *testing.T) {
	b := newFakeMachine(t)
	home(b)
	calendar(b)
	for line, want := range map[string]string{
		"pause sc":                    "score",
		"schedule show ni":            "nightly-backup",
		"schedule rm ":                "nightly-backup once",
		"queue set v":                 "video",
		"ls --queue l":                "low",
		"ls --name sc":                "score",
		"queue set video --balance r": "round-robin",
		"ls --state ex":               "expired",
		"logs ":                       "j7jw01 j7k2xz nightly-backup score",
		"cancel sc":                   "score",
		"node show n":                 "nas",
		"node drain ":                 "mini-1 mini-2 nas pc-win",
		"events --node mi":            "mini-1 mini-2",
		"run --on p":                  "pc-win",
		"help e":                      "environment events exec exit-codes",
		"token ":                      "create ls rm",
		"task st":                     "state",
		"submit -- --wa":              "",
		"submit jo":                   "",
		"-o json ls --st":             "--state",
		"__comp":                      "",
	} {
		words := strings.Split(line, " ")
		b.expect(exit.Done, append([]string{"__complete", "--"}, words...)...)
		if got := strings.Join(strings.Fields(b.out.String()), " "); got != want {
			t.Errorf("%q completes to %q, want %q", line, got, want)
		}
	}
}

func TestCompletionDoesNotWaitForAStuckNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.w.Machine.Socket = func(string) http.RoundTripper {
			return transport.HandlerConn{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })}
		}
		start := time.Now()
		b.expect(exit.Done, "__complete", "--", "logs", "")
		if took := time.Since(start); took > 300*time.Millisecond {
			t.Errorf("kept a person waiting for %s", took)
		}
	})
}
