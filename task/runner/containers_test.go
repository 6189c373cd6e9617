//go:build linux

package runner

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/container/podmantest"
	"lanjobs/task/runner/others"
	"lanjobs/task/runner/process"
	"lanjobs/task/system/systemtest/tier"
)

// lateStart makes the container of a job with image_args: [--env=HOLD=DIR] come after its client has ended, as a daemon may do. It waits
// for DIR/gate, and then writes DIR/created.
const lateStart = `for arg; do case $arg in --env=HOLD=*)
	dir=${arg#--env=HOLD=}; [ -z "$HELD" ] || break
	(until [ -e "$dir/gate" ]; do sleep 0.02; done; HELD=1 "$0" "$@"; echo > "$dir/created") >/dev/null 2>&1 &
	echo > "$dir/held"; exec sleep 600
esac; done`

// TestContainers shares one podman among its parts, so each of them is a node on the same machine.
func TestContainers(t *testing.T) {
	tier.Slow(t)
	podman := podmantest.New(t, self(t), lateStart)
	for _, entry := range podman.Env {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	for name, test := range map[string]func(*testing.T, *podmantest.Podman){
		"surroundings": containerSurroundings, "exits": containerExits, "stops": containerStops, "freeze": containerFreeze, "restart": containerRestart,
		"killed node": containerOfKilledNode, "killed guard": containerOfKilledGuard, "late start": containerStartsLate,
		"late start without node": containerStartsAfterItsNodeWasKilled, "setup": containerSetup,
		"zero after a stop": containerExitsWithZeroAfterAStop, "pipes": containerFinishesPipes, "checkpoint_every": containerSavesByItself,
		"unmounted": containerLeavesFiles, "other CPU": containerCannotExec,
		"refused checkpoints": containerRefusesCheckpoints,
		"read-only":           containerIsReadOnly, "scratch": containerHasScratch, "writable": containerStaysWritable, "install": containerInstallsPackages,
		"rescue": containerRescuesMovedFile, "umask": containerGetsTheUmask,
		"pull": containerPull, "leftovers": containerLeftovers, "load": containerLoad, "engine stops": containerStoppedByItsEngine, "memory": containerOutOfMemory,
	} {
		t.Run(name, func(t *testing.T) { t.Parallel(); test(t, podman) })
	}
}

func containerGetsTheUmask(t *testing.T, _ *podmantest.Podman) {
	b := newTestRunner(t)
	spec := inImage(script("umask"))
	spec.Umask = 0o077
	if x, e := b.run(spec); b.log(x, "stdout") != "0077\n" {
		t.Errorf("got the umask %q, want 077: %+v", b.log(x, ""), e.Outcome)
	}
}

func inImage(s *task.Spec, args ...string) *task.Spec {
	s.Stages[0].Image, s.Stages[0].ImageArgs = podmantest.Image, args
	return s
}

// contained is a script in a container that sees $OUT. It first starts a process that only the end of the container ends: that has no mark,
// a session of its own, and no parent in the task.
func (p *place) contained(text string, args ...string) *task.Spec {
	s := inImage(p.spec(`mkfifo "$OUT/pipe"; (env -i /bin/setsid /bin/sh -c 'trap "" TERM; echo > $0/hidden; exec /bin/sh -c "read never < \$0/pipe # done" $0' "$OUT" &)
until [ -e "$OUT/hidden" ]; do sleep 0.02; done
`+text), args...)
	s.Stages[0].Paths = []string{p.out}
	return s
}

// hidden returns the pid of the process that contained starts, or "" if it does not run.
func (p *place) hidden() string {
	procs, _ := process.List()
	for _, proc := range procs {
		if strings.HasSuffix(content(fmt.Sprintf("/proc/%d/cmdline", proc.PID)), "# done\x00"+p.out+"\x00") {
			return itoa(proc.PID)
		}
	}
	return ""
}

func (p *place) awaitHidden() (pid string) {
	p.t.Helper()
	p.wait("hidden")
	until(p.t, "the hidden process runs", func() bool { pid = p.hidden(); return pid != "" })
	return pid
}

// newPlaceToMount returns a place whose folder is not empty, as placement.paths requires.
func newPlaceToMount(t *testing.T) *place {
	p := newPlace(t)
	if err := os.WriteFile(p.out+"/input", []byte("mounted\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return p
}

func containerSurroundings(t *testing.T, podman *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	workdir := filepath.Join(p.out, `a,b:c "d`)
	if err := os.Mkdir(workdir, 0o700); err != nil {
		t.Fatal(err)
	}
	s := p.contained(`pwd; id -u; cat "$LANJOBS_CHECKPOINT" "$OUT/input"; echo "$BOTH $FLAG $OF_MACHINE $LANJOBS_GPU"; touch made "$HOME/cache"
ls "$LANJOBS_DIR/.." "${LANJOBS_SOCKET%/*}/.." | cat; echo failed > /dev/stderr; echo name=value >> "$LANJOBS_OUTPUT"
echo > "$OUT/done"; until [ -e "$OUT/gate" ]; do sleep 0.02; done`, "-e", "FLAG=flag", "--read-only=false")
	st := &s.Stages[0]
	st.Workdir, st.EnvFiles = workdir, []string{b.file("secrets.env", "SECRET=hunter2\n")}
	st.Env = append(st.Env, task.KV{Name: "BOTH", Value: "${FROM_IMAGE}-${SECRET}"}, task.KV{Name: "CONTAINERS_CONF", Value: "/not/for/podman"})
	a := b.assignment()
	a.Checkpoint, a.GPUs = &task.Checkpoint{Seq: 1, Data: []byte("saved\n")}, []task.GPU{{}}
	a.Vars = []task.KV{{Name: "OF_MACHINE", Value: "machine"}, {Name: "PATH", Value: "/only/outside"}}
	x := b.startAs(a, s, far())
	p.wait("done")
	if described := podman.Must("inspect", ownContainer(t, podman, x, p)); strings.Contains(described, "hunter2") {
		t.Error("podman knows the secret")
	}
	openGate(t, p)
	e := b.exit(x)
	sockets := b.r.cfg.sockets + "/" + string(x) + "/.."
	want := fmt.Sprintf("%s\n0\nsaved\nmounted\nyes-hunter2 flag machine 0\n%s/attempt/%s/..:\n%[3]s\n%[3]s.output\n%[3]s.shared\n\n%s:\n%[3]s\n", workdir, b.cfg.Dir, x, sockets)
	if got := b.log(x, "stdout"); got != want || b.log(x, "stderr") != "failed\n" || e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Errorf("%+v\n%s\nwant\n%s", e.Outcome, b.log(x, ""), want)
	}
	if _, err := os.Stat(workdir + "/made"); err != nil || !slices.Equal(e.Outputs, []task.KV{{Name: "name", Value: "value"}}) || p.hidden() != "" {
		t.Errorf("%v, outputs %v, left %q", err, e.Outputs, p.hidden())
	}
	b.r.Forget(x)
	b.until("its files are removed", func() bool { return len(b.attemptFiles(x)) == 0 })
}

// ownContainer returns the name of the container that mounts a place.
func ownContainer(t *testing.T, podman *podmantest.Podman, x task.ExecutionID, p *place) (name string) {
	t.Helper()
	id, _, _ := strings.Cut(content("/proc/"+p.awaitHidden()+"/root/etc/hostname"), "\n")
	if name = strings.TrimSpace(podman.Must("inspect", "--format", "{{.Name}}", id)); !strings.Contains(name, "-"+string(x)+"-") {
		t.Fatalf("the container of %s is called %q", x, name)
	}
	return name
}

// initOf returns the pid that process 1 of a place's container has on the machine.
func initOf(t *testing.T, podman *podmantest.Podman, x task.ExecutionID, p *place) int {
	t.Helper()
	pid, _ := strconv.Atoi(strings.TrimSpace(podman.Must("inspect", "--format={{.State.Pid}}", ownContainer(t, podman, x, p))))
	if pid <= 1 {
		t.Fatal("the container has no process")
	}
	return pid
}

func containerExits(t *testing.T, _ *podmantest.Podman) {
	b := newTestRunner(t)
	inBash := script("true")
	inBash.Stages[0].Shell = "bash"
	for _, c := range []struct {
		spec *task.Spec
		want task.Outcome // its Message is a part of the real one
	}{
		{inImage(command("sh", "-c", "exit 125")), task.Outcome{End: task.EndExited, ExitCode: 125}},
		{inImage(script("absent")), task.Outcome{End: task.EndExited, ExitCode: 127, Message: "in image " + podmantest.Image}},
		{inImage(script("kill -SEGV $$")), task.Outcome{End: task.EndSignal, Signal: 11}},
		{inImage(command("--help")), task.Outcome{End: task.EndStartFailed, ExitCode: 127, Message: "begin the command with /bin/false"}},
		{inImage(inBash), task.Outcome{End: task.EndStartFailed, ExitCode: 127, Message: "has no bash"}},
		{inImage(script("true"), "--no-such-flag"), task.Outcome{End: task.EndSetupFailed, Message: "--no-such-flag"}},
		{inImage(script("true"), "--pid=host"), task.Outcome{End: task.EndSetupFailed, Message: "process 1"}},
	} {
		_, e := b.run(c.spec)
		if o := e.Outcome; o.End != c.want.End || o.ExitCode != c.want.ExitCode || o.Signal != c.want.Signal || o.Lacks.Kind == task.NeedRuntime || !strings.Contains(o.Message, c.want.Message) {
			t.Errorf("%+v, want %+v", o, c.want)
		}
	}
}

func containerLeavesFiles(t *testing.T, _ *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	s := inImage(script("echo scratch >/tmp/part; echo archive >/backup.tar; exit 3"), "--read-only=false")
	s.Stages[0].Workdir = p.out
	_, e := b.run(s)
	if e.Outcome.ExitCode != 3 || e.Dropped.Unmounted != "/backup.tar" {
		t.Errorf("%+v, %+v", e.Outcome, e.Dropped)
	}
}

func containerCannotExec(t *testing.T, _ *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	if err := os.WriteFile(p.out+"/foreign", []byte("\x7fELF of another CPU"), 0o700); err != nil {
		t.Fatal(err)
	}
	for s, lacks := range map[*task.Spec]task.NeedKind{command("./foreign"): task.NeedProgram, script("exit 126"): ""} {
		s.Stages[0].Workdir = p.out
		_, e := b.run(inImage(s))
		hasExited := e.Outcome.End == task.EndExited && e.Outcome.ExitCode == 126 // exit_codes and the JSON field exit_code need that
		if !hasExited || e.Outcome.Lacks.Kind != lacks {
			t.Errorf("%+v, want exit 126, and that it lacks %q", e.Outcome, lacks)
		}
	}
}

func containerExitsWithZeroAfterAStop(t *testing.T, _ *podmantest.Podman) {
	b := newTestRunner(t)
	const (
		catches = `trap told=1 TERM; echo > "$OUT/ready"; until [ -n "${told:-}" ]; do sleep 0.02 || :; done`
		ignores = `trap '' TERM; echo > "$OUT/ready"; until [ -e "$LANJOBS_STOP" ]; do sleep 0.02 || :; done; sleep 1 || :`
	)
	for text, want := range map[string]task.End{catches: task.EndDrained, ignores: task.EndExited} {
		p := newPlaceToMount(t)
		spec := p.contained(text)
		spec.Stages[0].OnStop = task.OnStopRerun
		x := b.start(spec, far())
		p.wait("ready")
		b.r.Stop(x, task.StopDrain, task.Hour)
		if o := b.exit(x).Outcome; o.End != want || o.ExitCode != 0 {
			t.Errorf("%s: %+v", text, o)
		}
	}
}

func containerFinishesPipes(t *testing.T, _ *podmantest.Podman) {
	b := newTestRunner(t)
	p := newPlaceToMount(t)
	spec := p.contained(`mkfifo "$OUT/data"; (sleep 0.3; cat > "$OUT/copy") < "$OUT/data" & echo whole > "$OUT/data"`)
	spec.Stages[0].Lease.StopGrace = task.Hour
	if _, e := b.run(spec); e.Outcome.End != task.EndExited || content(p.out+"/copy") != "whole\n" || p.hidden() != "" {
		t.Errorf("%+v, copy %q, left %q", e.Outcome, content(p.out+"/copy"), p.hidden())
	}
}

func containerStops(t *testing.T, _ *podmantest.Podman) {
	b := newTestRunner(t)
	const polite = `trap 'cat "$LANJOBS_STOP"; exit 3' TERM; echo > "$OUT/ready"; while :; do sleep 600 & wait; done`
	for _, c := range []struct {
		stop   func(task.ExecutionID)
		end    task.End
		output string
	}{
		{func(x task.ExecutionID) { b.r.Stop(x, task.StopCancel, task.Hour) }, task.EndCancelled, "cancel\n"},
		{func(x task.ExecutionID) { b.r.Stop(x, task.StopFenced, 0) }, task.EndLeaseLost, ""},
	} {
		p := newPlaceToMount(t)
		x := b.start(p.contained(polite), far())
		p.wait("ready")
		p.awaitHidden()
		b.until("the handler is seen", func() bool { return b.r.HandlesSIGTERM(x) })
		c.stop(x)
		if e := b.exit(x); e.Outcome.End != c.end || b.log(x, "stdout") != c.output || p.hidden() != "" {
			t.Errorf("%+v, output %q, left %q", e.Outcome, b.log(x, ""), p.hidden())
		}
	}
	p := newPlaceToMount(t)
	s := p.contained("sleep 600")
	s.Stages[0].Timeout = 300 // less than the start of a container takes
	if _, e := b.run(s); e.Outcome.End != task.EndTimeout || p.hidden() != "" {
		t.Errorf("%+v, left %q", e.Outcome, p.hidden())
	}
}

func containerStoppedByItsEngine(t *testing.T, podman *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	x := b.start(p.contained("sleep 600"), far())
	p.signal(initOf(t, podman, x, p), syscall.SIGTERM)
	if o := b.exit(x).Outcome; o.Lacks.Kind != task.NeedRuntime || !strings.Contains(o.Message, "Podman") {
		t.Errorf("%#v", o)
	}
}

func containerOutOfMemory(t *testing.T, podman *podmantest.Podman) {
	if !strings.Contains(podman.Must("info", "--format={{.Host.CgroupControllers}}"), "memory") {
		t.Skip("podman cannot limit memory here")
	}
	b := newTestRunner(t)
	const greedy = "set +o pipefail; busybox dd if=/dev/zero bs=200M count=1 | cat > /dev/null"
	limited := func(text string) *task.Spec {
		return withResources(inImage(script(text)), task.Resources{MemoryMB: 96})
	}
	spec := limited(greedy + "; sleep 2") // it goes on working while init looks for kills, which it does each second
	spec.Stages[0].OnOOM = task.OnOOMContinue
	if _, e := b.run(spec); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Errorf("on_oom: continue: %#v", e.Outcome)
	}
	wantMessage := func(e Exit, want string) {
		t.Helper()
		if o := e.Outcome; o.End != task.EndOutOfMemory || o.Lacks != (task.Need{}) || o.Message != want {
			t.Errorf("%#v, want %q", o, want)
		}
	}
	_, e := b.run(limited(greedy + "; sleep 600"))
	wantMessage(e, "out of memory: limit 96 MiB")

	// Init stands still until the pipeline has exited with 0. Otherwise it might see the kill first, and end the pipeline itself.
	p := newPlaceToMount(t)
	x := b.start(withResources(p.contained(`until [ -e "$OUT/gate" ]; do sleep 0.02; done; `+greedy), task.Resources{MemoryMB: 96}), far())
	initPid := initOf(t, podman, x, p)
	commandPid := oldestChild(initPid)
	resume := p.stall(initPid)
	openGate(t, p)
	b.until("the pipeline has ended", func() bool { return strings.Contains(content(fmt.Sprintf("/proc/%d/stat", commandPid)), ") Z ") })
	resume()
	wantMessage(b.exit(x), "out of memory: limit 96 MiB"+onOOMHint)
}

func containerFreeze(t *testing.T, _ *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	x := b.start(p.contained(`trap 'exit 3' TERM; echo > "$OUT/ready"; while :; do sleep 600 & wait; done`), far())
	pid := p.awaitHidden()
	p.wait("ready")
	b.freeze(x, pid)
	b.r.Thaw(x)
	b.until("it runs again", func() bool { return !strings.ContainsAny(states(pid), "T-") })
	b.freeze(x, pid)
	b.r.Stop(x, task.StopCancel, task.Hour)
	if e := b.exit(x); e.Outcome.End != task.EndCancelled || e.Outcome.ExitCode != 3 || p.hidden() != "" {
		t.Errorf("%+v, left %q", e.Outcome, p.hidden())
	}
}

// A batch goes on in its container while the node restarts, and finds the new socket.
func containerRestart(t *testing.T, _ *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	x := b.startBatch(func(s *task.StageSpec) {
		s.Image, s.Paths, s.Env = podmantest.Image, []string{p.out}, []task.KV{{Name: "OUT", Value: p.out}}
		s.Run = eachItem(`lanjobs task save "$f" > "$OUT/saved"; until [ -e "$OUT/gate" ]; do sleep 0.02; done; cat "$LANJOBS_CHECKPOINT"`)
	})
	p.wait("saved")
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.open()
	openGate(t, p)
	if e := b.exit(x); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 || b.log(x, "stdout") != itemAt(0)+itemAt(1)+itemAt(2) {
		t.Errorf("%+v, output %q", e.Outcome, b.log(x, ""))
	}
}

// nodeToLose returns a runner that the test closes while its task runs.
func (p *place) nodeToLose(change ...func(*Config)) *testRunner {
	b := &testRunner{tb: p.t, cfg: Config{Dir: p.dir, Exe: self(p.t), Backend: &fakeBackend{}}, onExit: func(Exit) {}}
	for _, f := range change {
		f(&b.cfg)
	}
	b.open()
	return b
}

func containerOfKilledNode(t *testing.T, _ *podmantest.Podman) {
	p := newPlaceToMount(t)
	b := p.nodeToLose()
	x := b.start(p.contained(`trap "" TERM; sleep 600`), far())
	p.awaitHidden()
	b.r.Shorten(x, deadlinesIn(time.Second, 2*time.Second))
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.until("the guard has ended the container", func() bool { return p.hidden() == "" })
}

// With node and guard gone, even a frozen container ends.
func containerOfKilledGuard(t *testing.T, _ *podmantest.Podman) {
	p := newPlaceToMount(t)
	b := p.nodeToLose()
	x := b.start(p.contained("sleep 600"), far())
	b.freeze(x, p.awaitHidden())
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	p.signal(p.guard(), syscall.SIGKILL)
	b.until("the container has ended", func() bool { return p.hidden() == "" })
}

// waitsIn reports whether the init of a container with a socket in the folder runs.
func waitsIn(dir string) bool {
	procs, _ := process.List()
	return slices.ContainsFunc(procs, func(proc process.Info) bool {
		return strings.HasPrefix(content(fmt.Sprintf("/proc/%d/cmdline", proc.PID)), "/.lanjobs/lanjobs\x00guard\x00container-init\x00"+dir+"/")
	})
}

func containerStartsLate(t *testing.T, _ *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	x := b.start(p.contained("true", "--env=HOLD="+p.out), far())
	p.wait("held")
	b.r.Stop(x, task.StopLeaseLost, 0)
	if e := b.exit(x); e.Outcome.End != task.EndLeaseLost {
		t.Errorf("%+v", e.Outcome)
	}
	openGate(t, p)
	if p.wait("created"); waitsIn(b.cfg.Dir) || p.read("hidden") != "" {
		t.Error("the container waits, or has run its command")
	}
}

func containerStartsAfterItsNodeWasKilled(t *testing.T, _ *podmantest.Podman) {
	p := newPlaceToMount(t)
	a := newAgent(t, p.dir)
	a.start(first(), p.contained("true", "--env=HOLD="+p.out), far())
	p.wait("held")
	a.kill()
	openGate(t, p)
	began := time.Now()
	p.wait("created")
	until(t, "init has listened", func() bool { found, _ := filepath.Glob(p.dir + "/s/*/i"); return len(found) > 0 })
	until(t, "the container has ended", func() bool { return !waitsIn(p.dir) })
	if time.Since(began) >= time.Minute || p.read("hidden") != "" {
		t.Error("the container has waited until its patience ended, or has run its command")
	}
}

func containerSetup(t *testing.T, _ *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	spec := func(args ...string) *task.Spec {
		s := inImage(p.spec("made"), args...)
		s.Stages[0].Paths = []string{p.out}
		s.Stages[0].Setup = `echo >> "$OUT/runs"; cd "$LANJOBS_SETUP_DIR"; mkdir bin; printf '#!/bin/sh\necho %s\n' "$FROM_IMAGE" > bin/made; chmod +x bin/made; chown 7 bin`
		return s
	}
	for _, c := range []struct {
		spec *task.Spec
		runs int
	}{{spec(), 1}, {spec(), 1}, {spec("-e", "OTHER=1"), 2}} {
		if x, e := b.run(c.spec); e.Outcome.ExitCode != 0 || b.log(x, "stdout") != "yes\n" || len(p.read("runs")) != c.runs {
			t.Errorf("%+v, output %q, %d runs", e.Outcome, b.log(x, ""), len(p.read("runs")))
		}
	}
	bins, _ := filepath.Glob(b.cfg.Dir + "/setup/*/dir/bin")
	for _, bin := range bins {
		if info, err := os.Stat(bin); err != nil || info.Sys().(*syscall.Stat_t).Uid != uint32(os.Getuid()) {
			t.Errorf("%s does not belong to the node: %v", bin, err)
		}
	}
	if len(bins) != 2 {
		t.Errorf("folders %v", bins)
	}
}

func containerPull(t *testing.T, _ *podmantest.Podman) {
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasPrefix(r.URL.Path, "/v2/slow/"):
			<-r.Context().Done()
		case r.URL.Path != "/v2/":
			http.Error(w, `{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]}`, http.StatusNotFound)
		}
	}))
	defer registry.Close()
	b := newTestRunner(t)
	pulling := func(name string) *task.Spec {
		s := inImage(script("true"), "--tls-verify=false")
		s.Stages[0].Image, s.Stages[0].Timeout = registry.Listener.Addr().String()+"/"+name, 1
		return s
	}
	if _, e := b.run(pulling("absent")); e.Outcome.End != task.EndSetupFailed || !strings.Contains(e.Outcome.Message, "manifest unknown") {
		t.Errorf("%+v", e.Outcome)
	}
	x := b.start(pulling("slow"), far())
	b.until("the pull is reported, long after the timeout", func() (told bool) {
		b.backend.set(func(f *fakeBackend) {
			told = slices.ContainsFunc(f.progress, func(text string) bool { return strings.Contains(text, "/slow") })
		})
		return told
	})
	b.r.Stop(x, task.StopCancel, task.Hour)
	if e := b.exit(x); e.Outcome.End != task.EndCancelled {
		t.Errorf("%+v", e.Outcome)
	}
}

func containerLeftovers(t *testing.T, podman *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	x := b.start(p.contained("sleep 600"), far())
	running := ownContainer(t, podman, x, p)
	owner := strings.Split(running, "-")[1]
	own, foreign := "lanjobs-"+owner+"-xold-a", "lanjobs-another-xold-a"
	podman.Must("create", "--name", own, "--label", "lanjobs.node="+owner, podmantest.Image)
	podman.Must("create", "--name", foreign, "--label", "lanjobs.node=another", podmantest.Image)
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.open()
	var left []string
	b.until("the leftover is removed", func() (ok bool) {
		<-b.r.clock.After(time.Second) // each look takes a tenth of that in CPU time
		left, ok = podman.Containers()
		return ok && !slices.Contains(left, own)
	})
	if !slices.Contains(left, foreign) || !slices.Contains(left, running) {
		t.Errorf("left: %v", left)
	}
}

func TestRunAsRefusesImages(t *testing.T) {
	t.Parallel()
	c := containers{runner: &Runner{cfg: &Config{RunAs: "nobody"}}}
	o := (&attempt{}).notStarted(c.provide(t.Context(), nil, &task.StageSpec{Image: "any"}))
	if o == nil || o.End != task.EndUnmet || o.Lacks.Kind != task.NeedRuntime || !strings.Contains(o.Message, "neither docker nor podman") {
		t.Errorf("%+v", o)
	}
}

func TestEngineThatRestartsDuringAPullUsesNoTryOfTheSetup(t *testing.T) {
	tier.Medium(t)
	dir := t.TempDir()
	const docker = `[ $1 != info ] || exec echo '{"ServerVersion": "28"}'; echo error during connect: EOF >&2; exit 1`
	for name, text := range map[string]string{"docker": docker, "podman": "exit 1"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	_, e := newTestRunner(t).run(inImage(script("true")))
	if o := e.Outcome; o.End != task.EndStartFailed || o.Lacks.Kind != task.NeedRuntime || !strings.HasPrefix(o.Message, "Docker") {
		t.Errorf("got %#v, want a failed start that lacks Docker", o)
	}
}

func TestNodeWithoutImagesCallsNoRuntime(t *testing.T) {
	tier.Medium(t)
	dir := t.TempDir()
	for _, name := range []string{"docker", "podman"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\necho > "+dir+"/called\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	b := newTestRunner(t)
	b.run(script("true"))
	b.until("both are seen", func() bool {
		return strings.Contains(b.r.Containers(), "docker") && strings.Contains(b.r.Containers(), "podman")
	})
	if found := b.r.CheckRuntimes(t.Context()); len(found) != 2 || content(dir+"/called") != "" || b.r.containers.runtimes.Used() {
		t.Errorf("found %v, called: %q", found, content(dir+"/called"))
	}
}

func containerLoad(t *testing.T, _ *podmantest.Podman) {
	p, b := newPlaceToMount(t), newTestRunner(t)
	own := func() (o others.Own) {
		b.r.mu.Lock()
		defer b.r.mu.Unlock()
		b.r.containers.addOwn(&o)
		return o
	}
	x := b.start(p.contained(`until [ -e "$OUT/gate" ]; do sleep 0.02; done`), far())
	hidden := p.awaitHidden()
	b.until("its init is known", func() bool { return len(own().Roots) == 1 })
	b.until("init has adopted the orphan", func() bool {
		return strings.Contains(content("/proc/"+hidden+"/status"), fmt.Sprintf("PPid:\t%d\n", own().Roots[0]))
	})
	openGate(t, p)
	b.exit(x)
	if first, second := own(), own(); first.Ended == 0 || len(first.Roots) > 0 || second.Ended != 0 {
		t.Errorf("%+v, then %+v", first, second)
	}
}

func containerSavesByItself(t *testing.T, _ *podmantest.Podman) {
	b, stored := newSavingRunner(t)
	x := b.start(inImage(savedEvery(task.Second, savesAtSIGTERM)), far())
	b.until("the running task is saved", func() bool { return stored.last() == "early\n" })
	b.r.Stop(x, task.StopDrain, task.Hour)
	if e := b.exit(x); stored.last() != "late\n" {
		t.Errorf("saved %q; the task: %+v %q", stored.last(), e.Outcome, b.log(x, ""))
	}
}
