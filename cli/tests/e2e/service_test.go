//go:build e2e && linux

package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// userHome is the home folder of a user whose systemd is a script (testdata/systemctl).
type userHome struct {
	*harness.Lab
	env []string
	n   *harness.Member
}

func newHome(t *testing.T) *userHome {
	l := harness.NewLab(t)
	bin, run := filepath.Join(l.Dir, "tools"), filepath.Join(l.Dir, "run")
	for _, dir := range []string{bin, filepath.Join(run, "systemd"), filepath.Join(l.Dir, "home")} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	script, err := os.ReadFile(filepath.Join("testdata", "systemctl"))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"systemctl": string(script), "loginctl": "#!/bin/sh\n"} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	h := &userHome{Lab: l}
	h.n = l.Add("data", "")
	for _, kv := range os.Environ() {
		if name, _, _ := strings.Cut(kv, "="); !strings.HasPrefix(name, "XDG_") && name != "HOME" && name != "PATH" {
			h.env = append(h.env, kv)
		}
	}
	h.env = append(h.env, "HOME="+filepath.Join(l.Dir, "home"), "XDG_RUNTIME_DIR="+run, "PATH="+bin+":"+os.Getenv("PATH"), "LANJOBS_DATA_DIR="+h.n.Dir, "NO_COLOR=1")
	t.Cleanup(func() { // keep the fake systemctl from restarting the node
		_ = os.Remove(filepath.Join(run, "fake", "on"))
	})
	return h
}

func (h *userHome) do(want int, args ...string) (out, diag string) {
	h.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 150*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, h.Exe, args...)
	var stdout, stderr bytes.Buffer
	cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr = h.env, h.Dir, &stdout, &stderr
	err := cmd.Run()
	code := 0
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code = exit.ExitCode()
	} else if err != nil {
		h.T.Fatal(err)
	}
	if code != want {
		h.T.Fatalf("lanjobs %s: exit %d, want %d\n%s%s", strings.Join(args, " "), code, want, &stdout, &stderr)
	}
	return stdout.String(), stderr.String()
}

// TestProcService: an installed service takes over the running node with its jobs and labels. A killed agent returns without its task
// noticing. A node that has left its cluster stays down. The next command that needs a node starts the service.
func TestProcService(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	h.n.Spawn("serve", "--node-name", "box", "--label", "gpu=true")
	h.WaitFor(30*time.Second, "it runs", func() bool { return h.Status(h.n).Health == "healthy" })
	id := h.Submit(h.n, h.File("carry", harness.Lease(harness.LongLease), harness.UntilGate))
	h.Starts("carry", 1, 20*time.Second)

	out, diag := h.do(0, "service", "install", "--user")
	if !strings.Contains(out, "✓ the service is installed and is ready") && !strings.Contains(out, "ok the service is installed and is ready") || !strings.Contains(diag, "Stopping the local node") {
		t.Errorf("%s%s", out, diag)
	}
	var p apitype.ProcessView
	h.WaitFor(20*time.Second, "the service's node answers", func() bool { return h.process(&p) })
	first := p.PID
	if !p.Service || strings.Join(p.Flags, " ") != "--label gpu=true" || p.Exe != filepath.Join(h.Dir, "home", ".local", "bin", "lanjobs") {
		t.Errorf("%+v", p)
	}
	h.Renewed(id, harness.LongLease)
	h.Signal(syscall.SIGKILL, first)
	h.WaitFor(30*time.Second, "it is started again", func() bool { return h.process(&p) && p.PID != first })
	h.Open("carry")
	h.Ends(h.n, id, task.JobSucceeded, 30*time.Second)
	h.Ledger.OneStart(t, "carry", 1) // the task survived the service installation and the crash

	before := p.PID
	h.do(0, "service", "install", "--user") // a second install restarts the service gracefully
	h.WaitFor(30*time.Second, "it is started again", func() bool { return h.process(&p) && p.PID != before })
	h.do(0, "service", "status")
	if out, _ := h.do(0, "doctor", "-q"); !strings.Contains(out, "runs as a service") {
		t.Errorf("%s", out)
	}
	h.do(0, "leave", "--yes")
	h.do(3, "service", "status")
	if h.process(&p) {
		t.Error("who left was started again")
	}
	h.Write(filepath.Join(h.Dir, "job.yaml"), "name: next\nrun: exit 0\n")
	if _, diag := h.do(0, "submit", "job.yaml"); !strings.Contains(diag, "started the service") {
		t.Errorf("%s", diag)
	}
	h.do(0, "service", "stop")
	h.do(3, "service", "status")
	h.do(0, "service", "uninstall")
	if out, _ := h.do(3, "service", "status"); !strings.Contains(out, "not installed") {
		t.Errorf("%s", out)
	}
}

// process returns the node's process.
func (h *userHome) process(into *apitype.ProcessView) bool {
	client := transport.NewAPIClient(transport.SocketTransport(transport.SocketPath(h.n.Dir)))
	p, err := client.Call(context.Background(), apitype.GetProcess)
	if err == nil {
		*into = *p
	}
	return err == nil
}

// TestProcDoctor: doctor checks all members of a cluster, and reports one that is down.
func TestProcDoctor(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	a, c := l.Nodes[0], l.Nodes[2]
	levels := func(v *apitype.DoctorView) map[string]apitype.Level {
		m := map[string]apitype.Level{}
		for _, f := range v.Findings {
			m[f.Check] = f.Level
		}
		return m
	}
	var odd string
	defer func() {
		if t.Failed() {
			t.Log(odd)
		}
	}()
	// judge repeats doctor until all three machines pass, because a slow response also counts as a finding.
	judge := func(what string, each func(*apitype.DoctorView) bool) {
		t.Helper()
		l.WaitFor(60*time.Second, what, func() bool {
			var all apitype.List[*apitype.DoctorView]
			odd = ""
			if !l.Ask(a, &all, "doctor", "--all") || len(all.Items) != 3 {
				odd = fmt.Sprintf("%+v", all)
			}
			for _, v := range all.Items {
				if !each(v) {
					odd += fmt.Sprintf("%s: %+v\n", v.Name, v)
				}
			}
			return odd == ""
		})
	}
	judge("all is well", func(v *apitype.DoctorView) bool {
		m := levels(v)
		for _, check := range []string{"binary", "folder", "paths", "clock", "ports", "quorum"} {
			if m[check] != apitype.LevelOK {
				return false
			}
		}
		return m["service"] == apitype.LevelWarn && m["disk"] != "" && m["sleep"] != ""
	})
	if err := os.Chmod(a.Dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if _, _, code := l.CLI(a, "", "doctor"); code != 1 {
		t.Errorf("an open folder: exit %d", code)
	}
	if _, diag, _ := l.CLI(a, "", "doctor", "--fix"); !strings.Contains(diag, "fixed  chmod 700") {
		t.Errorf("%s", diag)
	}
	c.Kill(syscall.SIGKILL)
	judge("the others miss c", func(v *apitype.DoctorView) bool {
		if v.Name == "c" {
			return v.Silent && v.Why != ""
		}
		m := levels(v)
		return m["ports"] == apitype.LevelOK && m["network"] == apitype.LevelWarn && m["quorum"] == apitype.LevelWarn
	})
	if _, _, code := l.CLI(a, "", "doctor", "--node", "c"); code != 6 {
		t.Errorf("a silent machine: exit %d", code)
	}
}
