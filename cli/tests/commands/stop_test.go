package commands

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

func TestStop(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.Done, "stop")
	if b.api.count("POST", "/v1/process/stop") != 1 || len(b.launched) != 0 {
		t.Errorf("requests %v, started %v", b.api.Requests, b.launched)
	}
	b.wants("stdout", b.out.String(), "lanjobs restart")
	b.expect(exit.NoNode, "stop")
}

// Scripts must be able to stop the last machine, so an impossible hand-over is a warning.
func TestStopsWarnFirstAndSayThatTheNodeStaysOff(t *testing.T) {
	for _, line := range []string{"stop", "service stop", "service uninstall"} {
		b := withServices(t)
		b.up = true
		if line != "stop" {
			b.expect(exit.Done, "service", "install", "--user")
		}
		var asked apitype.StopBody
		b.api.Handle(apitype.HandOver, func(*http.Request) (apitype.ProcessView, error) {
			return apitype.ProcessView{}, task.NewProblem(task.ErrConflict, "nobody is awake.", "The cluster waits.")
		})
		b.expect(exit.Done, strings.Fields(line)...)
		if warning, _, acts := strings.Cut(b.err.String(), "Stopping"); !acts || !strings.Contains(warning, "nobody is awake") {
			t.Errorf("%s: %s", line, b.err)
		}
		for _, r := range b.api.Requests {
			if r.Path == "/v1/process/stop" {
				_ = json.Unmarshal([]byte(r.Body), &asked) // a wrong body fails below
			}
		}
		if !asked.StaysOff {
			t.Errorf("%s: %v", line, b.api.Requests)
		}
	}
}

func TestATaskThatStopsItsNodeIsKept(t *testing.T) {
	for _, line := range []string{"stop", "service stop"} {
		b := withServices(t)
		b.up = true
		if line != "stop" {
			b.expect(exit.Done, "service", "install", "--user")
		}
		b.env["LANJOBS_EXECUTION_ID"] = "j1.0.0.1"
		b.expect(exit.Done, strings.Fields(line)...)
		for _, r := range b.api.Requests {
			if r.Path == "/v1/process/stop" && strings.Contains(r.Body, "true") {
				t.Errorf("%s: %s", line, r.Body)
			}
		}
	}
}

func TestRestartReplacesTheFlagsOfTheNode(t *testing.T) {
	b := newFakeMachine(t)
	b.api.process = apitype.ProcessView{PID: 7, Flags: []string{"--slots", "3", "--tempo", "2", "--label", "a=b"}}
	b.expect(exit.Done, "restart", "--slots", "5", "--tempo", "3")
	if got := strings.Join(b.launched[0][3:], " "); got != "--slots 5 --tempo 3 --label a=b" {
		t.Errorf("started with %s", got)
	}
}

// The owner could not read what root has stored, and root may not start the node.
func TestRootCreatesNoNodeInAnotherUsersFolder(t *testing.T) {
	b := withServices(t)
	b.root = true
	b.w.Host.Services.Account = func(string) (*host.Account, error) { return &host.Account{Name: "not-the-owner"}, nil }
	for _, command := range [][]string{{"init"}, {"join", "nas"}} {
		dir := t.TempDir()
		b.expect(exit.NotAllowed, append(command, "--data-dir", dir)...)
		b.wants("stderr", b.err.String(), "Nothing was changed")
	}
}

// Two services would fight for one data folder.
func TestASecondServiceIsRefused(t *testing.T) {
	b := withServices(t)
	b.expect(exit.Done, "service", "install", "--user", "--inhibit", "always")
	b.wants("the service's flags", strings.Join(b.services.user.spec.Args, " "), "--inhibit always")
	b.root = true
	b.expect(exit.Conflict, "service", "install", "--data-dir", b.services.user.spec.DataDir)
	b.wants("stderr", b.err.String(), "service uninstall --user")
}

func TestRestartKeepsTheFlagsOfTheNode(t *testing.T) {
	b := newFakeMachine(t)
	b.api.process = apitype.ProcessView{PID: 7, Version: "1.3.0", Flags: []string{"--label", "gpu=true", "--slots", "3"}}
	b.expect(exit.Done, "restart")
	if b.api.count("POST", "/v1/process/stop") != 1 || len(b.launched) != 1 || strings.Join(b.launched[0][3:], " ") != "--label gpu=true --slots 3" {
		t.Fatalf("started %q", b.launched)
	}
	b.wants("stdout", b.out.String(), "(was 1.3.0)")
}

// TestRestartStartsAStoppedNode: restart uses the flags of the last start, and creates no new node.
func TestRestartStartsAStoppedNode(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	b.expect(exit.NoNode, "restart")
	b.settle("home")
	b.w.Host.Nodes.StartFlags = func(string) ([]string, error) { return []string{"--slots", "2"}, nil }
	b.expect(exit.Done, "restart")
	if len(b.launched) != 1 || !slices.Equal(b.launched[0][3:], []string{"--slots", "2"}) {
		t.Errorf("started %q", b.launched)
	}
}

// TestRestartAfterReinstallingTheOS: --same-machine confirms that a data folder is not a copy.
func TestRestartAfterReinstallingTheOS(t *testing.T) {
	b := newFakeMachine(t)
	b.up = false
	b.settle("home")
	b.w.Host.Nodes.StartFlags = func(string) ([]string, error) { return nil, nil }
	confirmed := ""
	b.w.Host.Nodes.ConfirmMachine = func(dir string) error { confirmed = dir; return nil }
	b.expect(exit.Done, "restart", "--same-machine")
	if len(b.launched) != 1 || confirmed != b.w.Host.Nodes.Config().DataDir {
		t.Errorf("confirmed %q, started %q", confirmed, b.launched)
	}
}

// TestStopLeavesServicesToTheirManager: a service manager would start a stopped node again.
func TestStopLeavesServicesToTheirManager(t *testing.T) {
	b := withServices(t)
	m := &b.services.machine
	m.state.Installed, m.state.Running = true, true
	m.run(true)
	for command, advice := range map[string]string{"stop": "sudo lanjobs service stop", "restart": "sudo lanjobs service install"} {
		b.expect(exit.Conflict, command)
		b.wants("stderr", b.err.String(), advice)
	}
	if b.api.count("POST", "/v1/process/stop") != 0 || len(m.acts) != 0 {
		t.Errorf("stopped: %v", m.acts)
	}
}

func TestRestartChangesSettings(t *testing.T) {
	b := newFakeMachine(t)
	b.api.process = apitype.ProcessView{PID: 7, Flags: []string{"--label", "gpu=true", "--slots", "3"}}
	b.expect(exit.BadUsage, "restart", "--reserve", "200")
	b.expect(exit.Done, "restart", "--label", "disk=big", "--refuse-queue", "")
	want := []string{"--label", "disk=big", "--refuse-queue", "", "--slots", "3"}
	if b.api.count("POST", "/v1/process/stop") != 1 || len(b.launched) != 1 || !slices.Equal(b.launched[0][3:], want) {
		t.Errorf("requests %v, started %q", b.api.Requests, b.launched)
	}
}

// A service manager would start the node without the new settings.
func TestRestartRefusesSettingsForAService(t *testing.T) {
	b := withServices(t)
	st := &b.services.machine.state
	st.Installed, st.DataDir = true, b.w.Machine.DataDir()
	st.User = "anna"
	b.expect(exit.Conflict, "restart", "--refuse-queue", "video")
	b.wants("stderr", b.err.String(), "service install --as anna --data-dir "+paste.QuoteForSh(st.DataDir)+" --refuse-queue video")
}

// stopBodies returns what the commands have told the node about its stops.
func stopBodies(b *fakeMachine) (bodies []apitype.StopBody) {
	for _, r := range b.api.Requests {
		if r.Path != "/v1/process/stop" {
			continue
		}
		var body apitype.StopBody
		if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
			b.t.Fatal(err)
		}
		bodies = append(bodies, body)
	}
	return bodies
}

func TestRestartKeepsTasksUnlessItWithdrawsARight(t *testing.T) {
	for flags, keeps := range map[string]bool{
		"":                     true,
		"--slots 1":            true,
		"--refuse-queue video": true,
		"--refuse-queue=":      true,
		"--gpus auto":          true,
		"--refuse-queue night": false,
		"--run-as=":            false,
		"--allow-user=":        false,
		"--gpus none":          false,
		"--listen :7001":       false,
	} {
		b := newFakeMachine(t)
		self := &b.api.view.Nodes[0]
		self.ID = b.api.view.Self
		self.Rules = apitype.RulesView{RefuseQueues: []string{"video"}, RunAs: "tasks", AllowUsers: []string{"anna"}}
		self.GPUs = make([]apitype.GPUView, 2)
		b.expect(exit.Done, strings.Fields("restart "+flags)...)
		if got := stopBodies(b); !slices.Equal(got, []apitype.StopBody{{KeepsTasks: keeps}}) {
			t.Errorf("restart %s has sent %+v", flags, got)
		}
	}
}

func TestRestartStopsAnOldNodeWithoutTheNewField(t *testing.T) {
	b := newFakeMachine(t)
	asked := 0
	b.api.Handle(apitype.StopProcess, func(*http.Request) (apitype.ProcessView, error) {
		asked++
		if asked == 1 {
			return apitype.ProcessView{}, task.NewProblem(task.ErrInvalid, `unknown field "keeps_tasks"`, "")
		}
		b.up = false
		return apitype.ProcessView{}, nil
	})
	b.expect(exit.Done, "restart")
	if got := stopBodies(b); !slices.Equal(got, []apitype.StopBody{{KeepsTasks: true}, {}}) {
		t.Errorf("sent %+v", got)
	}
}

func TestRestartSaysHowManyTasksGoOn(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.Done, "restart")
	if strings.Contains(b.err.String(), "through the restart") {
		t.Errorf("without tasks: %s", b.err)
	}
	b.api.process.KeptTasks = 3
	b.expect(exit.Done, "restart", "--slots", "1")
	b.wants("stderr", b.err.String(), "3 tasks go on")
	b.wants("stderr", b.err.String(), "lanjobs node drain")
}
