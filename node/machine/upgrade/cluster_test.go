package upgrade_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/files/filestore"
	"lanjobs/node/leader/rollout"
	"lanjobs/node/machine/upgrade"
	"lanjobs/task"
	"lanjobs/transport/memnet"
)

// upgradeCluster runs the real ledger, plan, shims and followers in virtual time, on real folders. Programs are files that say how they behave.
type upgradeCluster struct {
	t        *testing.T
	clock    task.Clock
	machines []*machine // the first one leads

	mu       sync.Mutex // guards the following fields, and those of the machines
	state    *fsm.State
	events   []task.Event
	files    map[task.Sum][]byte
	overlaps bool // the test lets a second machine begin before the first has ended its trial
}

type fault string

const (
	mute      fault = "does not print its version"
	exits     fault = "exits at once with code 0"
	hangs     fault = "hangs before its node is open"
	crashes   fault = "crashes after its node is open"
	freezes   fault = "hangs after its node is open"
	isolated  fault = "does not reach the leader"
	unhealthy fault = "gets no log entries"
)

type program struct {
	upgrade.About
	Fault fault
}

func good(version string) program {
	return program{Version: version, Level: fsm.Level, OS: "linux", Arch: "amd64"}
}

func readProgram(path string) (p program, err error) {
	text, err := os.ReadFile(path)
	return p, errors.Join(err, json.Unmarshal(text, &p))
}

type machine struct {
	*upgradeCluster
	id          task.NodeID
	runAs       string
	allowed     bool
	busy        bool // a task runs
	dir         string
	incarnation uint64
	runs        string // the version of the last program that was started
	restarts    int    // for upgrades
	boot        *boot  // nil while the machine is off
}

// boot lasts until the power is cut. Its processes then have no effect on the ledger or on the machine's new folder.
type boot struct {
	dir   string
	power context.Context
	cut   func()
	stop  func() // asks the shim to stop
	ended chan upgrade.Exit
}

const healthyFor = 3 * time.Second

// run calls f with machines that have version 1.0.0 installed.
func run(t *testing.T, names []task.NodeID, f func(*upgradeCluster)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := &upgradeCluster{t: t, clock: memnet.NewClock(), state: fsm.New(), files: map[task.Sum][]byte{}}
		defer func() {
			for _, m := range l.machines {
				m.cutPower()
			}
		}()
		for _, id := range names {
			l.add(id).powerOn()
		}
		time.Sleep(2 * time.Second)
		f(l)
	})
}

func (l *upgradeCluster) add(id task.NodeID) *machine {
	m := &machine{upgradeCluster: l, id: id, dir: l.t.TempDir()}
	m.install(good("1.0.0"))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.machines = append(l.machines, m)
	return m
}

func (l *upgradeCluster) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (m *machine) install(p program) {
	text, _ := json.Marshal(p)
	m.must(os.WriteFile(filepath.Join(m.dir, "installed"), text, 0o600))
}

// apply applies a command. The caller holds the mutex.
func (l *upgradeCluster) apply(c fsm.Command) error {
	results, events, err := l.state.Apply(l.state.Index+1, (&fsm.Entry{Commands: []fsm.Command{c}}).Encode())
	l.events = append(l.events, events...)
	if err != nil {
		return err
	}
	return fsm.ErrorOf(results[0], nil)
}

func (l *upgradeCluster) do(c fsm.Command) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.must(l.apply(c))
}

// want starts an upgrade.
func (l *upgradeCluster) want(p program) task.Sum {
	text, _ := json.Marshal(p)
	sum := filestore.SumOfText(string(text))
	l.set(func() { l.files[sum] = text })
	l.do(&fsm.SetUpgrade{Version: p.Version, Replaces: l.upgrade().Version, HealthyFor: task.MillisOf(healthyFor),
		Programs: []task.Program{{System: "linux/amd64", Size: int64(len(text)), Sum: sum}}})
	return sum
}

// set calls f with the mutex held.
func (l *upgradeCluster) set(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

func (l *upgradeCluster) upgrade() (u rollout.Upgrade) {
	l.set(func() { u = rollout.Of(l.state) })
	return u
}

func (l *upgradeCluster) until(what string, ok func() bool) {
	l.t.Helper()
	for end := time.Now().Add(10 * time.Minute); !ok(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			l.t.Fatalf("not within 10 minutes: %s; the ledger has %+v", what, l.upgrade().Upgrade)
		}
	}
}

func (l *upgradeCluster) await(state task.UpgradeState) {
	l.t.Helper()
	l.until(string(state), func() bool { u := l.upgrade(); return u.State() == state })
}

// awaitTrial waits until a machine has registered with the program that it tries, and returns it.
func (l *upgradeCluster) awaitTrial() *machine {
	l.t.Helper()
	var u rollout.Upgrade // it is not read again, because the trial may end in the same instant
	l.until("a trial", func() bool {
		u = l.upgrade()
		return slices.ContainsFunc(u.At(task.StepTrial), func(n *fsm.Node) bool { return n.Info.Version == u.Version })
	})
	return l.machine(u.Turn)
}

func (l *upgradeCluster) machine(id task.NodeID) *machine {
	return l.machines[slices.IndexFunc(l.machines, func(m *machine) bool { return m.id == id })]
}

// check lets the cluster come to rest, and then compares the version that each machine runs, and has registered.
func (l *upgradeCluster) check(versions ...string) {
	l.t.Helper()
	time.Sleep(3 * time.Minute)
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, m := range l.machines {
		if registered := l.state.Nodes.Get(m.id).Info.Version; m.runs != versions[i] || registered != versions[i] {
			l.t.Errorf("%s runs %s and has registered %s, want %s", m.id, m.runs, registered, versions[i])
		}
	}
}

func (l *upgradeCluster) nodesOf(kind task.EventKind) (ids []task.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.events {
		if e.Kind == kind {
			ids = append(ids, e.Node)
		}
	}
	return ids
}

func (m *machine) programs() []string {
	found, _ := filepath.Glob(filepath.Join(m.dir, "programs", "*", "*"))
	return found
}

var quiet = slog.New(slog.DiscardHandler)

func (m *machine) powerOn() {
	b := &boot{dir: m.dir, ended: make(chan upgrade.Exit, 1)}
	b.power, b.cut = context.WithCancel(context.Background())
	ctx, stop := context.WithCancel(b.power)
	b.stop = stop
	exe := filepath.Join(b.dir, "installed")
	installed, err := readProgram(exe)
	m.must(err)
	shim := upgrade.Shim{Folder: upgrade.FolderIn(b.dir), Exe: exe, Version: installed.Version, Clock: m.clock, Log: quiet,
		Start: func(path string) (upgrade.Child, error) { return m.start(b, path) }, Orderly: func(code int) bool { return code == 0 }}
	m.set(func() { m.boot = b })
	go func() {
		end, err := shim.Run(ctx)
		if err != nil {
			m.t.Error(err)
		}
		b.ended <- end
	}()
}

// cutPower keeps a copy of the machine's folder as it is now, and ends its processes.
func (m *machine) cutPower() {
	if m.boot == nil {
		return
	}
	synctest.Wait()
	b, dir := m.boot, m.t.TempDir()
	m.must(os.CopyFS(dir, os.DirFS(m.dir)))
	m.must(filepath.WalkDir(dir, func(path string, _ os.DirEntry, _ error) error { return os.Chmod(path, 0o700) }))
	m.set(func() { m.dir, m.boot = dir, nil; b.cut() })
	<-b.ended
}

// stopNode stops the node as a service manager does.
func (m *machine) stopNode() {
	m.boot.stop()
	<-m.boot.ended
	m.set(func() { m.boot.cut(); m.boot = nil })
}

// process is a running program.
type process struct {
	*machine
	program
	alive       context.Context
	incarnation uint64
	switches    bool
}

func (m *machine) start(b *boot, path string) (upgrade.Child, error) {
	prog, err := readProgram(path)
	if err != nil {
		return upgrade.Child{}, err
	}
	alive, kill := context.WithCancel(b.power)
	running, stop := context.WithCancel(alive)
	p, exited := &process{machine: m, program: prog, alive: alive}, make(chan upgrade.Exit, 1)
	go func() {
		defer stop()
		code := p.main(running, b, path)
		if alive.Err() != nil {
			code = -1
		}
		exited <- upgrade.Exit{Code: code, Text: string(prog.Fault)}
	}()
	return upgrade.Child{Exited: exited, Stop: func(error) { stop() }, Kill: kill}, nil
}

// takes lets some time pass, so that the power can be cut between any two steps. It reports whether the process still exists.
func (p *process) takes(d time.Duration) bool {
	select {
	case <-p.alive.Done():
	case <-time.After(d):
	}
	return p.alive.Err() == nil
}

func (p *process) main(ctx context.Context, b *boot, path string) (code int) {
	p.set(func() {
		if p.alive.Err() == nil {
			p.runs = p.Version
		}
		if level := p.state.Nodes.Level(); p.Level < level {
			p.t.Errorf("%s starts %s of level %d, but the cluster is at level %d", p.id, p.Version, p.Level, level)
		}
	})
	switch {
	case !p.takes(time.Second) || p.Fault == exits:
		return 0
	case p.Fault == hangs:
		<-p.alive.Done()
		return 0
	}
	f := upgrade.NewUpgrader(upgrade.Config{Folder: upgrade.FolderIn(b.dir), Exe: path, Self: p.About, Allowed: p.runAs == "" || p.allowed,
		Fetch: p.fetch, Ask: ask, Clock: p.clock, Log: quiet})
	p.register(f.Level())
	if p.Fault == crashes || p.Fault == freezes {
		ctx, crash := context.WithTimeout(ctx, healthyFor/2)
		defer crash()
		_ = f.Run(ctx, p)
		if p.Fault == freezes {
			<-p.alive.Done()
		}
		return 2
	}
	if _ = f.Run(ctx, p); p.switches {
		return upgrade.ExitSwitch
	}
	return 0
}

func (p *process) register(level int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.machine.incarnation++
	p.incarnation = p.machine.incarnation
	info := task.NodeInfo{ID: p.id, Name: string(p.id), OS: "linux", Arch: "amd64", Slots: 1, Version: p.Version, Level: level, RunAs: p.runAs}
	if p.allowed {
		info.Labels = []task.KV{task.AllowsUpgrade}
	}
	if p.Fault != isolated {
		if err := p.apply(&fsm.RegisterNode{Info: info, Incarnation: p.incarnation}); err != nil {
			p.t.Error(err)
		}
	}
}

func ask(_ context.Context, path string) (upgrade.About, error) {
	p, err := readProgram(path)
	if p.Fault == mute {
		err = errors.New(string(mute))
	}
	return p.About, err
}

type content struct{ io.ReadSeeker }

func (content) Close() error { return nil }

func (p *process) fetch(_ context.Context, f task.File) (io.ReadSeekCloser, error) {
	p.takes(time.Second)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.files[f.Sum] == nil {
		return nil, task.ErrNotFound
	}
	return content{bytes.NewReader(p.files[f.Sum])}, nil
}

// Report implements upgrade.Node, and does what the leader does.
func (p *process) Report(_ context.Context, r *task.UpgradeReport) (*task.UpgradeOrder, error) {
	if p.Fault == isolated || p.alive.Err() != nil {
		return nil, task.ErrNoLeader
	}
	var order task.UpgradeOrder
	var err error
	r.Incarnation = p.incarnation
	p.set(func() {
		if step := rollout.NextStep(p.state, p.machines[0].id, p.id, r); step != nil {
			err = p.apply(step)
		}
		order = rollout.Order(p.state, p.id, r)
	})
	if order.Restart && !p.takes(time.Second) { // the answer is lost
		return nil, task.ErrNoLeader
	}
	return &order, err
}

// Unhealthy implements upgrade.Node.
func (p *process) Unhealthy(uint64) error {
	if p.Fault == unhealthy {
		return errors.New(string(unhealthy))
	}
	return nil
}

// Idle implements upgrade.Node.
func (p *process) Idle() (idle bool) {
	p.set(func() { idle = !p.busy })
	return idle
}

// Switch implements upgrade.Node. It checks that no other machine is on trial.
func (p *process) Switch(context.Context) {
	p.set(func() {
		p.restarts++
		for _, other := range p.machines {
			if r, _ := upgrade.FolderIn(other.dir).Read(); other != p.machine && r.Trial != nil && !p.overlaps {
				p.t.Errorf("%s restarts during the trial of %s", p.id, other.id)
			}
		}
	})
	p.switches = p.takes(time.Second)
}
