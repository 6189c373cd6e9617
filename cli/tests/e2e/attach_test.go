//go:build e2e && linux

package e2e

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest/tier"
)

// conduct is what the caller of a program can observe.
type conduct struct {
	stdout, stderr string
	end            string // such as "exit status 3" or "signal: interrupt"
	survives       bool   // the program still runs when its caller has returned
}

// program is a generated command, and what its caller does to it.
type program struct {
	words []string
	// disturb is called when the program has printed "ready". nil leaves it alone.
	disturb func(r *running)
	// ignoresSIGINT starts it as a script starts a command with &.
	ignoresSIGINT bool
}

// running is a program, or the lanjobs that stands in for it.
type running struct {
	*exec.Cmd
	stdout   io.ReadCloser
	lines    *bufio.Reader
	attached bool
}

func (r *running) send(s syscall.Signal) { _ = r.Process.Signal(s) } // the comparison shows a signal that has not arrived

var awkwardWords = []string{"${HOME}", "$${HOME}", "$$${A}", "${", "${LANJOBS_SHARD}", "~/x", "~", "{}", "{#}", "{.}", ":::", "", " ", "a\nb", `"'\`, "*", "-q", "--", "é"}

// printingScript returns lines of sh that print to both streams, and the arguments of the script.
func printingScript(r *rand.Rand) (script string, args []string) {
	for range 1 + r.IntN(5) {
		script += harness.AnyOf(r, `printf '<%s>' "$@"`, `printf '%s\n' "$@" >&2`, `X=1; echo ${X}`, `printf '\0\377\033[1m\r'`, `seq 30000`, `echo '~/' {}`) + "\n"
		args = append(args, harness.AnyOf(r, awkwardWords...))
	}
	return script, args
}

// randomProgram returns a program. Each run of programKinds seeds has all kinds.
func randomProgram(seed int) program {
	r := rand.New(rand.NewPCG(uint64(seed), 1))
	script, args := printingScript(r)
	shell := func(rest string) []string {
		return slices.Concat([]string{"sh", "-c", "echo $$ >pid\n" + script + rest, "sh"}, args)
	}
	// Only builtins wait, so that the program is one process, and a signal has the same effect with and without its group.
	const waits = "exec 3<>fifo; echo; echo ready; while :; do read -r line <&3; done"
	signal := func(s syscall.Signal) func(*running) { return func(r *running) { r.send(s) } }
	kinds := [programKinds]program{
		{words: slices.Concat([]string{"printf", "<%s>"}, awkwardWords)},
		{words: shell("exit 0")},
		{words: shell(fmt.Sprint("exit ", 1+r.IntN(255)))},
		{words: shell("exit 75")},
		{words: shell("exit " + harness.AnyOf(r, "69", "127"))},
		{words: shell(waits), disturb: signal(syscall.SIGINT)},
		{words: shell(waits), disturb: signal(syscall.SIGTERM)},
		{words: shell(waits), disturb: signal(syscall.SIGHUP)},
		{words: shell("trap 'echo saved; trap - TERM; kill $$' TERM; " + waits), disturb: signal(syscall.SIGTERM)},
		{words: shell("echo; echo ready; exec yes"), disturb: func(r *running) { r.stdout.Close() }},
		{words: shell(`trap 'trap "" TERM; echo busy' TERM; ` + waits), disturb: signalTwice},
		{words: shell(waits), ignoresSIGINT: true, disturb: func(r *running) {
			r.send(syscall.SIGINT)
			r.send(syscall.SIGTERM)
		}},
	}
	return kinds[seed%programKinds]
}

const programKinds = 12

// signalTwice is for a program that outlasts SIGTERM. The second signal makes lanjobs kill it, long before its stop_grace is over.
func signalTwice(r *running) {
	r.send(syscall.SIGTERM)
	_, _ = r.lines.ReadString('\n') // "busy"
	if !r.attached {
		r.send(syscall.SIGKILL)
		return
	}
	harness.Pause(1100 * time.Millisecond) // signals within a second count as one
	r.send(syscall.SIGTERM)
}

// slowStop matches what lanjobs says if a busy machine needs seconds for a stop.
var slowStop = regexp.MustCompile(`lanjobs: waiting for .*\n`)

// observe runs a program in a new folder. prefix is the line of lanjobs, or nil.
func observe(t *testing.T, l *harness.Lab, p program, prefix []string) (c conduct) {
	dir, err := os.MkdirTemp(l.Dir, "program")
	if err == nil {
		err = syscall.Mkfifo(filepath.Join(dir, "fifo"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	disposition := "--default-signal"
	if p.ignoresSIGINT {
		disposition = "--ignore-signal=INT"
	}
	var stderr bytes.Buffer
	r := &running{Cmd: exec.Command("env", slices.Concat([]string{disposition}, prefix, p.words)...), attached: prefix != nil}
	r.Dir, r.Stderr = dir, &stderr
	r.Env = append(os.Environ(), "LANJOBS_DATA_DIR="+l.Nodes[0].Dir)
	if r.stdout, err = r.StdoutPipe(); err == nil {
		err = r.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer time.AfterFunc(harness.Patience, func() { r.send(syscall.SIGKILL) }).Stop()
	r.lines = bufio.NewReader(r.stdout)
	var stdout strings.Builder
	for line := ""; p.disturb != nil && err == nil && line != "ready\n"; {
		line, err = r.lines.ReadString('\n')
		stdout.WriteString(line)
	}
	if p.disturb != nil {
		p.disturb(r)
	}
	rest, _ := io.ReadAll(r.lines) // it fails if the caller has closed the pipe
	_ = r.Wait()                   // ProcessState says how it has ended
	c = conduct{stderr: slowStop.ReplaceAllString(stderr.String(), ""), end: r.ProcessState.String()}
	c.stdout = stdout.String()
	if c.end != "signal: broken pipe" { // how much of yes was read by then is chance
		c.stdout += string(rest)
	}
	if pid, err := os.ReadFile(filepath.Join(dir, "pid")); err == nil {
		_, err = os.Stat("/proc/" + strings.TrimSpace(string(pid)))
		c.survives = err == nil
	}
	return c
}

func TestProcAttachedIsTheCommand(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	for seed := range max(programKinds, tier.Seeds(t, 2*programKinds)) {
		p := randomProgram(seed)
		want := observe(t, l, p, nil)
		got := observe(t, l, p, []string{l.Exe, "run", "--attach", "--"})
		if want.end == "signal: killed" { // lanjobs dies of the first signal
			want.end = "signal: terminated"
		}
		if got != want {
			t.Errorf("seed %d: %q\n got %s\nwant %s", seed, p.words, got, want)
		}
	}
}

func (c conduct) String() string {
	tail := c.stdout[max(len(c.stdout)-200, 0):]
	return fmt.Sprintf("%s, survives: %v, stderr %q, %d bytes of stdout that end in %q", c.end, c.survives, c.stderr, len(c.stdout), tail)
}

func TestProcAttachedSaysWhyItsProgramHasNotExited(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	for _, c := range []struct {
		code int
		line []string
	}{
		{127, []string{"--", "no-such-program"}},
		{126, []string{"--", "/etc/passwd"}},
		{128 + 10, []string{"--", "sh", "-c", "kill -USR1 $$"}},
		{125, []string{"--workdir", "/no/such/folder", "--", "true"}},
		{124, []string{"--set", "timeout=1s", "--", "sleep", "600"}},
	} {
		_, diag, code := l.CLI(l.Nodes[0], "", append([]string{"run", "-q", "--attach"}, c.line...)...)
		if code != c.code || strings.Count(diag, "\n") != 1 {
			t.Errorf("%q: exit %d, stderr %q; want exit %d and one line", c.line, code, diag, c.code)
		}
	}
}

func TestProcAttachedLosesNoWorkInSilence(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	const leavesWork = "tail -f /dev/null >/dev/null 2>&1 &"
	// The shell waits until the daemon has its own session.
	const leavesDaemon = `: "$(setsid sh -c 'exec >/dev/null 2>&1; ` + leavesWork + `')"`
	for _, c := range []struct {
		setup, script string
		code          int
		says          string
	}{
		{"true", leavesWork, 125, "killed them: tail"},
		{"true", leavesWork + " exit 3", 3, ""},
		{"true", leavesDaemon, 0, ""},
		{"false | cat", "true", 125, "in a pipe"},
	} {
		_, diag, code := l.CLI(l.Nodes[0], "", "run", "--attach", "--set", "stop_grace=1s", "--setup", c.setup, "--", "sh", "-c", c.script)
		if code != c.code || !strings.Contains(diag, c.says) {
			t.Errorf("%+v: got exit code %d and %q", c, code, diag)
		}
	}
}
