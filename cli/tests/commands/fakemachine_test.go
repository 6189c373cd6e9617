package commands

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli"
	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/localnode/service"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/machine/local"
	"lanjobs/node/members/joining"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// testClock is the clock of package time. In a synctest bubble it stands still until all goroutines wait.
type testClock struct{}

var epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

func (testClock) Boot() task.Boot { return task.Boot(time.Since(epoch)) }

func (testClock) Awake() time.Duration { return time.Since(epoch) }

func (testClock) Wall() time.Time { return time.Now() }

func (testClock) After(d time.Duration) <-chan time.Time { return time.After(d) }

func (testClock) NewTimer(d time.Duration) task.Timer { return testTimer{time.NewTimer(d)} }

type testTimer struct{ t *time.Timer }

func (t testTimer) C() <-chan time.Time { return t.t.C }

func (t testTimer) Stop() bool { return t.t.Stop() }

func (t testTimer) Reset(d time.Duration) bool { return t.t.Reset(d) }

// stillClock always shows the same time, so that a command prints the same on every day.
type stillClock struct{ testClock }

func (stillClock) Wall() time.Time { return time.Date(2026, 11, 29, 12, 4, 11, 0, time.Local) }

// fakeMachine simulates a machine on which tests run commands. It has a terminal, and optionally a fake node.
type fakeMachine struct {
	t        *testing.T
	w        *command.World
	api      *fakeAPI
	out, err *safeBuffer
	typed    []string // the last command line
	code     int      // the exit code of the last command
	said     map[string]int
	up       bool // a node answers at the socket
	denied   bool // the node belongs to another user
	launched [][]string
	created  *local.Config
	joined   []string
	joinErr  error
	found    []discovery.Found
	located  map[string]string             // maps typed machine names to addresses
	local    []local.Node                  // the nodes that run on the machine
	paired   func(talk joining.Talk) error // what happens while this machine waits with its code
	inside   *fakeNode
	services *fakeServices // nil = no service manager
	root     bool
	findings []apitype.Finding // what doctor finds if no node runs
	env      map[string]string
}

type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *safeBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

func (b *safeBuffer) Reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.b.Reset()
}

// newFakeMachine returns a machine with a node that answers.
func newFakeMachine(t *testing.T) *fakeMachine {
	b := &fakeMachine{t: t, said: map[string]int{}, api: newFakeAPI(t), out: &safeBuffer{}, err: &safeBuffer{}, up: true, env: map[string]string{"LANG": "en_US.UTF-8"}}
	dir := t.TempDir()
	env := func(k string) string { return b.env[k] }
	b.w = &command.World{
		Clock:  stillClock{},
		Screen: screen.Screen{Stdout: b.out, Stderr: b.err, Size: func() (int, int) { return 0, 0 }, Getenv: env, GOOS: "linux"},
		Input:  command.Input{Stdin: strings.NewReader(""), Dir: dir},
		Machine: client.Machine{
			ConfigDir: func() (string, error) { return "", os.ErrNotExist },
			GOOS:      "linux", User: "anna", HostName: "laptop", Getenv: env,
			Root:    func() bool { return b.root },
			DataDir: func() string { return b.w.Host.Nodes.Config().DataDir },
			Nodes:   func() []local.Node { return b.local },
			Socket:  func(string) http.RoundTripper { return b },
		},
	}
	b.w.Host = host.Host{Abort: context.Background(),
		Exe: "/usr/bin/lanjobs", Version: "1.4.0", Launch: b.launch,
		Watch: func(context.Context, string, int) func() bool { return func() bool { return true } },
		Services: host.Services{
			Manager: func(user bool) (service.Manager, error) {
				if b.services == nil {
					return nil, service.ErrNoManager
				}
				return b.services.of(user), nil
			},
			Programs: func(bool, string) string { return filepath.Join(dir, "bin") },
			Account:  b.account,
		},
		Nodes: host.Nodes{
			Config: func() local.Config {
				cfg := local.DefaultConfig()
				cfg.DataDir, cfg.Name = filepath.Join(dir, "data"), "mini-1"
				return cfg
			},
			Open: func(_ context.Context, cfg local.Config) (host.Node, error) {
				n := &fakeNode{api: b.api, cfg: cfg, stop: make(chan struct{})}
				b.api.change(func() { b.inside = n })
				return n, nil
			},
			Check: func(_ context.Context, cfg local.Config) *apitype.DoctorView {
				return &apitype.DoctorView{Name: cfg.Name, Findings: b.findings}
			},
			Fix: func(_ context.Context, _ local.Config, _ string, port int, _ []apitype.Finding) ([]string, error) {
				b.findings = nil
				return []string{fmt.Sprintf("let %d in", port)}, nil
			},
			Create: func(cfg local.Config, name string) (*apitype.InitView, error) {
				b.created = &cfg
				b.api.view.Name = name
				return &apitype.InitView{Cluster: name, Node: cfg.Name, Fingerprint: "3F9A-7C21-0B4E"}, nil
			},
			Locate: func(_ context.Context, _ local.Config, peer string) string {
				if at := b.located[peer]; at != "" {
					return at
				}
				return peer
			},
			CheckStopped: func(context.Context, local.Config) error { return nil },
			IsOwnCluster: func(context.Context, local.Config, string, string) bool { return false },
			Find:         func(context.Context, local.Config) ([]discovery.Found, error) { return b.found, nil },
			Pair: func(ctx context.Context, cfg local.Config, peer string, worker bool, talk joining.Talk) (joining.Admission, error) {
				talk.Show("K7QF-2M9X", 10*time.Minute)
				if b.paired != nil {
					if err := b.paired(talk); err != nil {
						return joining.Admission{}, err
					}
				}
				return joining.Admission{By: "anna@mini-1", Join: func(ctx context.Context, old *joining.OldNode) (string, error) {
					if err := leaveOld(ctx, old); err != nil {
						return "", err
					}
					b.joined = []string{peer, "by code", cfg.Name}
					b.api.change(func() { b.api.view.Name, b.api.gone = "home", false })
					return "home", ctx.Err()
				}}, nil
			},
			Join: func(ctx context.Context, cfg local.Config, peer, token string, worker bool, old *joining.OldNode) (string, error) {
				if b.joinErr != nil {
					return "", b.joinErr
				}
				if err := leaveOld(ctx, old); err != nil {
					return "", err
				}
				b.joined = []string{peer, token, cfg.Name}
				b.api.view.Name = "home"
				return "home", nil
			},
		},
	}
	return b
}

// leaveOld ends the running node, if there is one, as an admitted machine does.
func leaveOld(ctx context.Context, old *joining.OldNode) error {
	if old == nil {
		return nil
	}
	return old.Leave(ctx)
}

// RoundTrip sends a request to the node here.
func (b *fakeMachine) RoundTrip(r *http.Request) (*http.Response, error) {
	b.api.Lock()
	gone := b.api.gone
	b.api.Unlock()
	switch {
	case b.denied:
		return nil, transport.ErrSocketPermission
	case !b.up || gone:
		return nil, transport.ErrNoNode
	}
	return transport.HandlerConn{Handler: b.api}.RoundTrip(r)
}

func (b *fakeMachine) launch(_ string, args []string, _ string) (<-chan error, error) {
	b.launched = append(b.launched, args)
	b.up = true
	b.api.change(func() { b.api.gone = false })
	return make(chan error), nil
}

// run runs a command line and returns its exit code.
func (b *fakeMachine) run(args ...string) int {
	b.t.Helper()
	return b.runCtx(b.t.Context(), args...)
}

func (b *fakeMachine) runCtx(ctx context.Context, args ...string) int {
	b.t.Helper()
	b.out.Reset()
	b.err.Reset()
	b.typed = args
	b.code = cli.Execute(ctx, b.w, append([]string{"lanjobs"}, args...))
	if printed := b.out.String() + b.err.String(); printed != paste.Plain(printed) {
		b.t.Errorf("lanjobs %s prints the marks of a command: %+q", strings.Join(args, " "), printed)
	}
	return b.code
}

// expect runs a command line and compares its exit code.
func (b *fakeMachine) expect(code int, args ...string) {
	b.t.Helper()
	if got := b.run(args...); got != code {
		b.t.Fatalf("lanjobs %s: exit %d, want %d\nstdout: %s\nstderr: %s", strings.Join(args, " "), got, code, b.out, b.err)
	}
}

func (b *fakeMachine) wants(what, have, part string) {
	b.t.Helper()
	if !systemtest.Contains(have, part) {
		b.t.Errorf("%s has no %q:\n%s", what, part, have)
	}
}

// says compares the last command's output with its section in testdata/golden/said.txt. The section is named after the test and the command
// line. The argument distinguishes several runs of the same command line in one test.
func (b *fakeMachine) says(which ...string) {
	b.t.Helper()
	test, _, _ := strings.Cut(b.t.Name(), "/")
	key := strings.Join(slices.Concat([]string{test + ": lanjobs"}, b.typed, which), " ")
	if b.said[key]++; b.said[key] > 1 {
		key += fmt.Sprintf(" (%d)", b.said[key])
	}
	same := strings.NewReplacer(b.w.Input.Dir, "DIR", filepath.Dir(b.w.Input.Dir), "TMP")
	said(b.t, asOnUnix(same.Replace(key)), asOnUnix(same.Replace(b.transcript())))
}

var pathInMachine = regexp.MustCompile(`\b(DIR|TMP)\\\S+`)

// asOnUnix replaces what Windows writes differently, so that one golden file serves all systems.
func asOnUnix(text string) string {
	text = strings.ReplaceAll(text, syscall.ENOENT.Error(), "no such file or directory")
	return pathInMachine.ReplaceAllStringFunc(text, filepath.ToSlash)
}

// transcript returns what the last command has printed, and its exit code.
func (b *fakeMachine) transcript() string {
	text := b.out.String()
	for line := range strings.Lines(b.err.String()) {
		text += "stderr: " + line
	}
	if b.code != 0 {
		text = strings.TrimRight(text, "\n") + "\nexit " + strconv.Itoa(b.code) + "\n"
	}
	return text
}

// write puts a file into the working directory.
func (b *fakeMachine) write(name, text string) string {
	b.t.Helper()
	if err := os.WriteFile(filepath.Join(b.w.Input.Dir, name), []byte(text), 0o600); err != nil {
		b.t.Fatal(err)
	}
	return name
}

// fakeNode is a node in this process.
type fakeNode struct {
	api     http.Handler
	cfg     local.Config
	once    sync.Once
	stop    chan struct{}
	fault   error
	stopped bool
	atOnce  bool
}

func (n *fakeNode) API() http.Handler { return n.api }

func (n *fakeNode) Run(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-n.stop:
	}
	n.stopped = true
	return n.fault
}

func (n *fakeNode) Stop(ctx context.Context) error {
	n.atOnce = ctx.Err() != nil
	n.once.Do(func() { close(n.stop) })
	return nil
}

// breakDown makes the embedded node fail.
func (b *fakeMachine) breakDown() {
	b.api.change(func() {
		b.inside.fault = errors.New("disk full")
		b.inside.once.Do(func() { close(b.inside.stop) })
	})
}

const helloFile = "name: hello\nrun: echo hello\n"

const scoreFile = "name: score\nshards: 4\nrun: echo $LANJOBS_SHARD\n"

const nightFile = "name: night\nschedule: {cron: \"0 3 * * *\", timezone: Europe/Berlin}\nrun: echo hello\n"
