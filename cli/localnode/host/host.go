package host

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/system"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// LogName is the name of a background node's log file in its data folder.
const LogName = "node.log"

// The timeouts and the polling interval for a newly started node to respond. A start takes most of a minute on a very slow disk.
// Both timeouts are longer than a node with a lost log tries to rejoin, so that the user sees its error.
const (
	StartTimeout   = 2 * time.Minute  // for a process in the background, whose end is noticed at once
	ServiceTimeout = time.Minute      // shorter, because a service that fails is noticed only by this timeout
	slowStart      = 10 * time.Second // after this time, the user is told what the command waits for
	StartPoll      = 50 * time.Millisecond
)

// spawner starts a program that outlives this process. The program has no terminal, and its output is appended to logFile. If it
// ends first, the channel exited receives the reason.
type spawner func(exe string, args []string, logFile string) (exited <-chan error, err error)

// watcher finds the process that listens on a socket and calls itself pid. The returned function reports whether that process has ended.
// It is nil if the end cannot be seen from here.
type watcher func(ctx context.Context, socket string, pid int) (hasEnded func() bool)

// Host starts and stops the node of this machine.
type Host struct {
	Nodes        Nodes
	Services     Services
	Launch       spawner
	Watch        watcher
	Exe, Version string          // the path and version of the running program
	Abort        context.Context // is cancelled when the user presses Ctrl-C a second time
	HungUp       func() bool     // reports whether SIGHUP has interrupted the command; nil if it has no process of its own

	Reach  *client.Reach
	Report *report.Reporter

	// CatchBrokenPipes makes a write to a closed pipe return an error, until stop is called. Otherwise SIGPIPE ends the process.
	// It is nil if the command has no process of its own.
	CatchBrokenPipes func() (stop func())

	// Signal returns the signal that has interrupted the command, or 0. Raise ends the process with a signal, if the system can do that.
	// Both are nil if the command has no process of its own.
	Signal func() syscall.Signal
	Raise  func(syscall.Signal)
}

// Config returns the default configuration for a node in the chosen data folder.
func (h *Host) Config() local.Config {
	cfg := h.Nodes.Config()
	cfg.DataDir = h.Reach.DataDir()
	cfg.Version = h.Version
	cfg.Exe = h.Exe
	cfg.Clock = h.Reach.Clock
	return cfg
}

// ConnectOrStart checks that cl reaches a node. If no node runs, it starts one in the background, unless noStart is set.
func (h *Host) ConnectOrStart(ctx context.Context, cl *client.Client, noStart bool) error {
	_, err := h.Reach.Connect(ctx, cl)
	if !errors.Is(err, transport.ErrNoNode) || noStart || h.Reach.Cluster != "" { // with --cluster, start nothing: the node might not be in that cluster
		return err
	}
	if err := h.NoSecondNode(ctx); err != nil {
		return err
	}
	_, err = h.Start(ctx, nil, nil)
	return err
}

// NoSecondNode returns an error if this machine has another node and --data-dir was not given. That includes the node of a service that
// is down, which would start beside the new one at the next boot.
func (h *Host) NoSecondNode(ctx context.Context) error {
	if err := h.Reach.NoSecondNode(); err != nil {
		return err
	}
	if _, exists := client.NodeIn(h.Reach.DataDir()); exists || h.Reach.Folder != "" {
		return nil
	}
	m, err := h.Services.Manager(false)
	if err != nil {
		return nil // this machine has no services
	}
	st, _ := m.State(ctx) // the unit's user and folder are known even if the manager does not answer
	if !st.Ours || st.DataDir == "" || st.DataDir == h.Reach.DataDir() {
		return nil
	}
	command := paste.Command("%s --data-dir %s", paste.Raw(h.Reach.Command), st.DataDir)
	hint := "To use the service's node, as that user: " + command
	if h.Reach.Machine.Root() && st.User == h.Reach.Machine.Getenv("SUDO_USER") {
		hint = "To use the service's node, type it without sudo: " + command
	}
	return &exit.Error{Code: exit.NotAllowed, Cause: transport.ErrNoNode,
		Detail: fmt.Sprintf("lanjobs is installed here as a service of user %q, and this command would start a second node as %q.", st.User, h.Reach.Machine.User),
		Hint:   hint + "\nTo run a second node anyway: add --data-dir DIR"}
}

// reportStart tells the user that a node was started, and how to make it start at boot.
func (h *Host) reportStart(ctx context.Context, v *apitype.ClusterView, byService bool) {
	what := `"this machine only", no network`
	if v.Name != "" {
		what = fmt.Sprintf("member of %q", v.Name)
	}
	if byService {
		h.Report.Note("lanjobs: started the service (%s).", what)
		return
	}
	kills := h.Services.KillsAtLogout
	endsAtLogout := kills != nil && kills(ctx, h.Reach.Machine.User)
	limit, until := "It does not survive a restart of this machine", "a reboot"
	switch {
	case h.Reach.Machine.GOOS == "windows": // a sign-out ends all programs of the session (Microsoft, "Logging Off")
		limit, until = "It ends with its tasks when you sign out or Windows restarts", "you sign out"
	case endsAtLogout:
		limit = "It ends with its tasks when you log out, because logind has KillUserProcesses here"
	}
	if h.Report.Calm() && !endsAtLogout {
		h.Report.Note("A node now runs here until %s. To keep it: %s", until, h.Reach.InstallCommand())
	} else {
		h.Report.Note("lanjobs: started a node in the background (%s; log: %s).", what, logFile(h.Reach.DataDir()))
		h.Report.Note("%s%s. To keep it: %s", exit.Indent, limit, h.Reach.InstallCommand())
	}
	if v.Name != "" {
		h.WarnOfMac()
	}
}

// WarnOfMac says, on a Mac, that a member needs the service. macOS gives the local network to the commands of a Terminal or SSH session,
// but a node in the background outlives that session. Root always has it.
func (h *Host) WarnOfMac() {
	if h.Reach.Machine.GOOS == "darwin" && !h.Reach.Machine.Root() {
		h.Report.Note("lanjobs: a Mac needs the service: since macOS 15, the node can lose the local network when this Terminal or SSH session ends.")
		h.Report.Note("%sInstall it now: %s", exit.Indent, h.Reach.InstallCommand())
	}
}

// startService starts the service if one is installed for this folder and this user may start it.
func (h *Host) startService(ctx context.Context, dir string) bool {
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

// Start starts the local node and waits until it has started. It uses the installed service if there is one, or else a background process.
// flags are new flags for lanjobs serve, and previous are the flags of the node's last start.
func (h *Host) Start(ctx context.Context, flags, previous []string) (*apitype.ClusterView, error) {
	dir, err := filepath.Abs(h.Reach.DataDir())
	if err != nil {
		return nil, err
	}
	if err := h.MayStart(dir); err != nil {
		return nil, err
	}
	cfg := h.Config()
	cfg.DataDir = dir
	if err := local.CheckReadable(cfg); err != nil { // the node would refuse too, but only after its log file was written
		return nil, err
	}
	if err := identity.MakeFolder(dir); err != nil {
		return nil, err
	}
	log := logFile(dir)
	before := fileSize(log)
	var exited <-chan error                                                            // reports the exit of the node process; nil if a service manager starts it
	ownFlags := slices.Contains(flags, "--label") || slices.Contains(flags, "--slots") // these cannot be passed to an installed service
	byService := !ownFlags && h.startService(ctx, dir)
	if !byService {
		if exited, err = h.Launch(h.Exe, slices.Concat([]string{"serve", "--data-dir", dir}, flags, previous), log); err != nil {
			return nil, fmt.Errorf("start a node: %w", err)
		}
	}
	timeout := StartTimeout
	if byService {
		timeout = ServiceTimeout
	}
	var v *apitype.ClusterView
	cl := h.Reach.Prober(h.Reach.DataDir())
	late := fmt.Errorf("no answer within %d s", int(timeout.Seconds()))
	began := h.Reach.Clock.Awake()
	explainWait := sync.OnceFunc(func() {
		h.Report.Note("lanjobs: waiting up to %d s for the node to start.", int(timeout.Seconds()))
	})
	err = client.Poll(ctx, h.Reach.Clock, StartPoll, timeout, late, func() (bool, error) {
		if h.Reach.Clock.Awake()-began > slowStart {
			explainWait()
		}
		var failed error
		select {
		case err := <-exited:
			failed = startFailed(log, before, cmp.Or(err, errors.New("its process exited")))
		default:
		}
		// Request the status even if the new process has exited: another command may have started a node at the same moment.
		v = cl.Status(ctx)
		if v == nil {
			return false, failed
		}
		return !v.Starting, nil
	})
	switch {
	case err == late && v == nil:
		return nil, startFailed(log, before, late)
	case err != nil && err != late:
		return nil, err
	}
	h.reportStart(ctx, v, byService)
	if v.Starting {
		h.Report.Note("lanjobs: the node is still starting after %d s. To check the machine: %s", int(timeout.Seconds()), paste.Command("lanjobs doctor"))
	}
	return v, nil
}

// startFailed returns the error for a node that did not start. The error includes the last lines of the node's log.
func startFailed(logFile string, from int64, err error) error {
	e := &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("the node in the background did not start (%v).", err), Cause: err}
	text, _ := os.ReadFile(logFile)
	if int64(len(text)) < from { // the log was rotated, so read it from the start
		from = 0
	}
	if int64(len(text)) > from {
		lines := strings.Split(string(bytes.TrimSpace(text[from:])), "\n")
		last := task.Map(lines[max(len(lines)-5, 0):], paste.Line) // a log has no marks, and any line may have a command
		e.Hint = strings.Join(last, "\n") + "\n"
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

// MayStart returns an error if root tries to start another user's node. The node's files and tasks would belong to root from then
// on. It also refuses a new folder with foreign files.
func (h *Host) MayStart(dataDir string) error {
	if err := local.CheckFolder(dataDir); err != nil {
		return err
	}
	owner, foreign := h.foreignOwner(dataDir)
	if _, exists := client.NodeIn(dataDir); !exists || !foreign {
		return nil
	}
	return &exit.Error{Code: exit.NotAllowed, Detail: fmt.Sprintf("the node in %s belongs to %s, and you are root: its tasks would run as root.", dataDir, owner),
		Hint: "Start it as its owner: " + paste.Command("sudo -u %s lanjobs restart --data-dir %s", owner, dataDir)}
}

// MayCreate returns an error if root tries to create a node in another user's folder. Neither of them could start it afterwards.
func (h *Host) MayCreate(dataDir string) error {
	owner, foreign := h.foreignOwner(dataDir)
	if !foreign {
		return nil
	}
	return &exit.Error{Code: exit.NotAllowed, Detail: fmt.Sprintf("%s belongs to %s, who could not read the files that root writes there. Nothing was changed.", dataDir, owner),
		Hint: "Type the same command as " + owner + ", without sudo."}
}

// foreignOwner returns the owner of a folder, and reports whether this is root and the folder is somebody else's.
func (h *Host) foreignOwner(dir string) (owner string, foreign bool) {
	if _, err := os.Stat(dir); err != nil || h.Reach.Machine.GOOS == "windows" || !h.Reach.Machine.Root() {
		return "", false
	}
	owner = system.OwnerOf(dir)
	self, err := h.Services.Account("")
	return owner, err == nil && owner != self.Name
}

// stopTimeout is how long a node may take to stop its tasks and exit.
const stopTimeout = 2 * time.Minute

// AwaitFree waits until no process uses a data folder.
func (h *Host) AwaitFree(ctx context.Context, dataDir string) error {
	cl := h.Reach.Prober(dataDir)
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("the node with data folder %s has not stopped within %s.", dataDir, stopTimeout)}
	return client.Poll(ctx, h.Reach.Clock, 200*time.Millisecond, stopTimeout, late, func() (bool, error) {
		if _, err := cl.Try(ctx, apitype.CheckHealth); !errors.Is(err, transport.ErrNoNode) {
			return false, nil
		}
		inUse, err := client.InUse(dataDir)
		return !inUse && err == nil, err
	})
}

// StopAtOnce makes the second Ctrl-C immediately stop a node that runs in this process. The returned function removes this
// handler.
func (h *Host) StopAtOnce(n Node) (release func()) {
	return client.Background(h.Abort, func(ctx context.Context) {
		<-ctx.Done()
		if h.Abort.Err() != nil {
			_ = n.Stop(h.Abort)
		}
	})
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
	go func() { exited <- cmd.Wait() }() // Wait also reaps the child, so it leaves no zombie process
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

// Port returns the cluster port of the node that uses dataDir, or the default port if the node does not respond.
func (h *Host) Port(ctx context.Context, dataDir string) string {
	if v := h.Reach.Prober(dataDir).Status(ctx); v != nil {
		if addrs := client.Self(v).Addresses; len(addrs) > 0 {
			return PortOf(addrs[0])
		}
	}
	return DefaultPort
}
