package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/cli/system"
	"lanjobs/node/local"
	"lanjobs/task"
	"lanjobs/task/names"
	"lanjobs/task/validate"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// LogName is the log of a node in the background, in its data folder.
const LogName = "node.log"

// How long a node in the background may take until it answers.
const (
	StartPatience = 15 * time.Second
	StartPoll     = 50 * time.Millisecond
)

// launcher starts a program that outlives this one: in a session of its own, without a terminal, with its output appended to logFile.
// exited gets the reason if it ends while this process lives.
type launcher func(exe string, args []string, logFile string) (exited <-chan error, err error)

// Host starts and stops the node of this machine.
type Host struct {
	Nodes        Nodes
	Services     Services
	Launch       launcher
	Lock         func(file string) (unlock func(), free bool, err error)
	Exe, Version string          // of this program
	Again        context.Context // ends at the second Ctrl-C

	Reach     *reach.Reach
	Screen    *screen.Screen
	byService bool // the service manager has started the node
}

// ServeFlags are the settings of a node besides its data folder.
type ServeFlags struct {
	Listen, Name string
	Labels       []string
	Rules        local.Rules
	More         []string // other flags of serve, as they are typed
}

func (f ServeFlags) args(dataDir string) []string {
	args := []string{"serve", "--data-dir", dataDir}
	if f.Listen != "" {
		args = append(args, "--listen", f.Listen)
	}
	if f.Name != "" {
		args = append(args, "--node-name", f.Name)
	}
	for _, l := range f.Labels {
		args = append(args, "--label", l)
	}
	return append(append(args, RuleArgs(f.Rules)...), f.More...)
}

// Config returns the default configuration with the settings of the command line.
func (h *Host) Config(f ServeFlags) (local.Config, error) {
	cfg := h.Nodes.Config()
	cfg.DataDir, cfg.Version, cfg.Exe, cfg.Clock, cfg.Rules = h.Reach.DataDir(), h.Version, h.Exe, h.Reach.Clock, f.Rules
	if f.Listen != "" {
		cfg.Listen = f.Listen
	}
	if f.Name != "" {
		cfg.Name = f.Name
	}
	for _, word := range f.Labels {
		if word == "" { // removes the saved labels
			cfg.Labels = append([]task.KV{}, cfg.Labels...)
			continue
		}
		name, value, ok := strings.Cut(word, "=")
		if !ok || name == "" {
			return cfg, exit.Usage(h.Reach.Command, "--label %q: write KEY=VALUE.", word)
		}
		if variable, ok := strings.CutPrefix(name, task.VarLabel); ok {
			if bad := validate.BadMachineVariable(variable, value); bad != "" {
				return cfg, exit.Usage(h.Reach.Command, "--label: machine variable %s.", bad)
			}
		} else if hidden := names.Hidden(word); hidden != "" {
			return cfg, exit.Usage(h.Reach.Command, "--label %q has %s.", word, hidden)
		}
		cfg.Labels = append(cfg.Labels, task.KV{Name: name, Value: value})
	}
	if err := cfg.Validate(); err != nil {
		return cfg, exit.Usage(h.Reach.Command, "%v", err)
	}
	return cfg, nil
}

// ConnectOrStart returns a client of the node here. If none runs it starts one in the background, unless noStart is set.
func (h *Host) ConnectOrStart(ctx context.Context, noStart bool) (*reach.Client, error) {
	cl, _, err := h.Reach.Connect(ctx)
	if err == nil || !errors.Is(err, transport.ErrNoNode) || noStart {
		return cl, err
	}
	if h.Reach.Cluster != "" {
		return nil, err // a new node might not belong to the requested cluster
	}
	if err := h.Reach.NoSecondNode(); err != nil {
		return nil, err
	}
	v, err := h.Start(ctx, ServeFlags{})
	if err != nil {
		return nil, err
	}
	h.ReportStart(v)
	return h.Reach.ClientHere(), nil
}

// ReportStart tells a person that a node was started, and how to keep it.
func (h *Host) ReportStart(v *task.ClusterView) {
	what := `"this machine only", no network`
	if v.Name != "" {
		what = fmt.Sprintf("member of %q", v.Name)
	}
	if h.byService {
		h.Screen.Say("lanjobs: started the service (%s).", what)
		return
	}
	h.Screen.Say("lanjobs: started a node in the background (%s; log: %s).", what, logFile(h.Reach.DataDir()))
	h.Screen.Say("%sIt does not survive a restart of this machine. To keep it: %s", exit.Indent, h.Reach.ToKeep())
}

// startService starts the service if one is installed for this folder and this user may start it. Labels are not saved in the folder, so a
// node with new labels needs a start with flags.
func (h *Host) startService(ctx context.Context, dir string, f ServeFlags) bool {
	if len(f.Labels) > 0 {
		return false
	}
	for _, user := range []bool{false, true} {
		m, err := h.Services.Manager(user)
		if err != nil || !user && !h.Reach.Machine.Root() {
			continue
		}
		st, err := m.State(ctx)
		if err == nil && st.Installed && st.Ours && st.DataDir == dir && m.Check(ctx) == nil && m.Start(ctx) == nil {
			return true
		}
	}
	return false
}

// Start starts a node, as the service that is installed for it or in the background, and waits until it answers.
func (h *Host) Start(ctx context.Context, f ServeFlags) (*task.ClusterView, error) {
	dir, err := filepath.Abs(h.Reach.DataDir())
	if err != nil {
		return nil, err
	}
	if err := h.MayStart(dir); err != nil {
		return nil, err
	}
	if err := identity.MakeFolder(dir); err != nil {
		return nil, err
	}
	log := logFile(dir)
	before := fileSize(log)
	var exited <-chan error // stays nil for a service
	if h.byService = h.startService(ctx, dir, f); !h.byService {
		if exited, err = h.Launch(h.Exe, f.args(dir), log); err != nil {
			return nil, fmt.Errorf("start a node: %w", err)
		}
	}
	var v *task.ClusterView
	cl := h.Reach.Prober(h.Reach.DataDir())
	answers := func() bool {
		v = &task.ClusterView{}
		return cl.Try(ctx, reach.Request{Method: "GET", Path: "/v1/status"}, v) == nil
	}
	late := fmt.Errorf("no answer within %s", StartPatience)
	err = reach.Poll(ctx, h.Reach.Clock, StartPoll, StartPatience, late, func() (bool, error) {
		if answers() {
			return true, nil
		}
		select {
		case err := <-exited:
			// Another command may have started a node at the same moment. Then ours has ended, and the other one answers.
			if answers() {
				return true, nil
			}
			return false, startFailed(log, before, err)
		default:
			return false, nil
		}
	})
	if err == late {
		err = startFailed(log, before, late)
	}
	return v, err
}

// startFailed shows the end of what a node has logged since it was started.
func startFailed(logFile string, from int64, err error) error {
	why := "it ended"
	if err != nil {
		why = err.Error()
	}
	e := &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("the node in the background did not start (%s).", why), Cause: err}
	text, _ := os.ReadFile(logFile)
	if int64(len(text)) < from { // the node has begun a new log
		from = 0
	}
	if int64(len(text)) > from {
		lines := strings.Split(string(bytes.TrimSpace(text[from:])), "\n")
		e.Hint = strings.Join(lines[max(len(lines)-5, 0):], "\n") + "\n"
	}
	e.Hint += "Its log: " + logFile
	return e
}

func fileSize(name string) int64 {
	info, err := os.Stat(name)
	if err != nil {
		return 0
	}
	return info.Size()
}

// MayStart refuses to start the node of another user as root: its files and its tasks would belong to root from then on.
func (h *Host) MayStart(dataDir string) error {
	if h.Reach.Machine.GOOS == "windows" || !h.Reach.Machine.Root() {
		return nil
	}
	owner := system.OwnerOf(dataDir)
	self, err := h.Services.Account("")
	if _, exists := reach.NodeIn(dataDir); !exists || err != nil || owner == self.Name {
		return nil
	}
	return &exit.Error{Code: exit.NotAllowed, Detail: fmt.Sprintf("the node in %s belongs to %s, and you are root: its tasks would run as root.", dataDir, owner),
		Hint: fmt.Sprintf("Start it as its owner: sudo -u %s lanjobs restart --data-dir %s", owner, dataDir), Cause: task.ErrNotAllowed}
}

// stopPatience is how long a node may take to give its work back and end.
const stopPatience = 2 * time.Minute

// UntilFree waits until no process uses a data folder.
func (h *Host) UntilFree(ctx context.Context, dataDir string) error {
	cl, file := h.Reach.Prober(dataDir), filepath.Join(dataDir, "node.db")
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("the node on %s has not ended within %s.", dataDir, stopPatience)}
	return reach.Poll(ctx, h.Reach.Clock, 200*time.Millisecond, stopPatience, late, func() (bool, error) {
		if !errors.Is(cl.Try(ctx, reach.Request{Method: "GET", Path: "/healthz"}, nil), transport.ErrNoNode) {
			return false, nil
		}
		if fileSize(file) == 0 {
			return true, nil
		}
		unlock, free, err := h.Lock(file)
		if free {
			unlock()
		}
		return free, err
	})
}

// StopAtOnce stops a node in this process without delay at the second Ctrl-C, until over is called.
func (h *Host) StopAtOnce(n Node) (over func()) {
	stopped := make(chan struct{})
	forget := context.AfterFunc(h.Again, func() {
		defer close(stopped)
		_ = n.Stop(h.Again)
	})
	return func() {
		if !forget() {
			<-stopped
		}
	}
}

// RuleArgs returns rules as flags of serve.
func RuleArgs(r local.Rules) []string {
	var args []string
	list := func(flag string, words []string) {
		if words != nil && len(words) == 0 {
			words = []string{""}
		}
		for _, w := range words {
			args = append(args, flag, w)
		}
	}
	list("--refuse-queue", r.Refuses)
	if r.RunAs != nil {
		args = append(args, "--run-as", *r.RunAs)
	}
	list("--allow-user", r.AllowUsers)
	if r.Reserve != nil {
		args = append(args, "--reserve", strconv.Itoa(*r.Reserve))
	}
	if r.FilesRate != nil {
		args = append(args, "--files-rate", fmt.Sprint(*r.FilesRate))
	}
	if r.FilesCache != nil {
		args = append(args, "--files-cache", fmt.Sprint(*r.FilesCache))
	}
	if r.Inhibit != "" {
		args = append(args, "--inhibit", string(r.Inhibit))
	}
	return args
}

// LaunchDetached starts a program that is independent of this terminal and writes its output to a file. The channel reports its end.
func LaunchDetached(exe string, args []string, logFile string) (<-chan error, error) {
	out, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	cmd := exec.Command(exe, args...)
	cmd.Stdout, cmd.Stderr = out, out
	cmd.SysProcAttr = system.Detached()
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }() // also so that it does not become a zombie
	return exited, nil
}

func logFile(dataDir string) string { return filepath.Join(dataDir, LogName) }

// DefaultPort is the usual port of a cluster.
var DefaultPort = strconv.Itoa(transport.DefaultPort)

// PortOf returns the port of HOST:PORT, or the default one.
func PortOf(address string) string {
	if _, port, err := net.SplitHostPort(address); err == nil {
		return port
	}
	return DefaultPort
}

// Port is the cluster port of the node of a data folder.
func (h *Host) Port(ctx context.Context, dataDir string) string {
	if v := h.Reach.Prober(dataDir).Status(ctx); v != nil {
		if addrs := reach.Self(v).Addresses; len(addrs) > 0 {
			return PortOf(addrs[0])
		}
	}
	return DefaultPort
}
