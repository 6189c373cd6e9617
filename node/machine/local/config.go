package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"lanjobs/task"
	"lanjobs/task/runner/users"
	"lanjobs/task/system/power"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/text/names"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// Config configures a node. Start from DefaultConfig. Flags override environment variables, and there is no configuration file.
type Config struct {
	DataDir string // holds the identity, Raft store and logs of exactly one node
	Name    string // the node's display name; the host name by default
	// HostName is the name that the operating system has for this machine.
	HostName string
	Listen   string    // ADDR:PORT of the cluster port; used once the node is a member
	Labels   []task.KV // nil keeps the saved labels, and an empty slice removes them
	Slots    int       // how many attempts may run at the same time
	// Rules restrict what the cluster may do with this machine. A nil field keeps its saved value.
	Rules Rules
	// Embedded is true for a node inside `lanjobs run`. Such a node opens no port and no unix socket.
	Embedded bool
	Version  string
	Exe      string // path of the lanjobs binary, for tasks and the process that supervises them
	Log      *slog.Logger
	Clock    task.Clock
	// Service is true if a service manager runs the node.
	Service bool
	// RestrictTasks makes tasks run without the rights of an administrator of Windows.
	RestrictTasks bool
	// TasksEndWithNode stops the tasks when this process dies. It is set for the node inside `lanjobs run --attach`.
	TasksEndWithNode bool
	// NoopRunner is for benchmarks: attempts succeed without a process.
	NoopRunner bool
	// HideCPUSpeed is for tests: the node does not report the speed of its CPU, so the cluster keeps the one that it knows.
	HideCPUSpeed bool
	// Inhibitor keeps the machine awake. Sleeps watches for the system's sleep announcements.
	Inhibitor power.Inhibitor
	Sleeps    func(context.Context, task.Clock, power.Sleeper) error
	// Tempo is a factor for Raft's timeouts. The default is 1; slow disks and Wi-Fi may need more.
	Tempo float64
}

// DefaultConfig returns the default configuration for this user and machine.
func DefaultConfig() Config {
	host, _ := os.Hostname()
	exe, _ := os.Executable()
	return Config{
		DataDir:  defaultDataDir(),
		Name:     names.OfMachine(host),
		HostName: host,
		Listen:   transport.DefaultListen(),
		Slots:    runtime.NumCPU(),
		Exe:      exe,
		Log:      slog.New(slog.DiscardHandler),
		Clock:    sysclock.New(), Inhibitor: power.SystemInhibitor(), Sleeps: power.WatchSleep,
		Tempo: 1,
	}
}

// NameAmong returns the name of this machine in a cluster that it may have belonged to. A machine that an earlier version has called
// "node" keeps that name, because jobs and schedules may require it.
func (c Config) NameAmong(members ...string) string {
	earlier := names.Clean(c.HostName)
	isDefault := c.Name == names.OfMachine(c.HostName)
	if isDefault && !slices.Contains(members, c.Name) && slices.Contains(members, earlier) {
		return earlier
	}
	return c.Name
}

func defaultDataDir() string {
	if d, err := os.UserConfigDir(); err == nil && runtime.GOOS != "linux" {
		return filepath.Join(d, "lanjobs")
	}
	if d := os.Getenv("XDG_DATA_HOME"); d != "" {
		return filepath.Join(d, "lanjobs")
	}
	if h, err := os.UserHomeDir(); err == nil {
		return DataDirIn(h)
	}
	return filepath.Join(os.TempDir(), "lanjobs")
}

// DataDirIn returns the default data folder of the user with the given home directory.
func DataDirIn(home string) string {
	switch runtime.GOOS {
	case "darwin":
		return filepath.Join(home, "Library", "Application Support", "lanjobs")
	case "windows":
		return filepath.Join(home, "AppData", "Roaming", "lanjobs")
	}
	return filepath.Join(home, ".local", "share", "lanjobs")
}

// Validate checks the configuration and returns all of its errors at once.
func (c Config) Validate() error {
	var errs []error
	if c.DataDir == "" {
		errs = append(errs, errors.New("no data folder is given: set --data-dir"))
	}
	if hidden := names.Hidden(c.Name); hidden != "" {
		errs = append(errs, fmt.Errorf("node name %q has %s: write %s", c.Name, hidden, names.Clean(names.Visible(c.Name))))
	} else if c.Name == "" || c.Name != names.Clean(c.Name) {
		errs = append(errs, fmt.Errorf("node name %q: use a-z, 0-9 and -, at most %d characters (for example %q)", c.Name, task.MaxNameLength, names.Clean(c.Name)))
	}
	if c.Slots < 1 || c.Slots > task.MaxSlots {
		errs = append(errs, fmt.Errorf("--slots %d: use 1 to %d", c.Slots, task.MaxSlots))
	}
	if err := errors.Join(append(errs, c.Rules.validate())...); err != nil {
		return task.NewProblem(task.ErrInvalid, err.Error(), "")
	}
	return nil
}

// ListenAddr returns the address of the cluster port. The --listen flag overrides the address that init or join has saved.
func (c Config) ListenAddr(s Settings) (netip.AddrPort, error) {
	text := c.Listen
	if s.Listen != "" && text == transport.DefaultListen() {
		text = s.Listen
	}
	addr, err := netip.ParseAddrPort(text)
	if err != nil {
		return addr, task.NewProblem(task.ErrInvalid, fmt.Sprintf("--listen %q is not ADDR:PORT", text), "For example [::]:7420, or one address of this machine with a port.")
	}
	return addr, nil
}

// FilesDir returns the folder of the stored input files and results.
func (c Config) FilesDir() string { return filepath.Join(c.DataDir, "files") }

// AuditDir returns the folder of the audit log.
func (c Config) AuditDir() string { return filepath.Join(c.DataDir, "audit") }

// RunnerDir returns the task runner's folder. The path is absolute, because tasks run in other working directories.
func (c Config) RunnerDir() (string, error) { return filepath.Abs(filepath.Join(c.DataDir, "runner")) }

// Addresses returns the addresses at which this machine can be reached, best first. member has the addresses of another member, if one is
// known.
func Addresses(listen netip.AddrPort, member ...string) []string {
	table, err := discovery.SystemInterfaces()
	if err != nil && listen.Addr().IsUnspecified() {
		return nil
	}
	around := discovery.Surroundings{Interfaces: table, Toward: discovery.LocalToward, Members: [][]string{member}}
	var out []string
	for _, a := range discovery.ListenAddrs(listen, around) {
		out = append(out, a.String())
	}
	return out
}

// Owner names the user of this process for the audit log, as user@machine.
func Owner() string {
	host, _ := os.Hostname()
	name := "owner"
	if u, err := users.Current(); err == nil {
		name = u.Username
	}
	return name + "@" + names.Clean(host)
}

// Flags returns the --slots and --tempo flags of `lanjobs serve`, if they differ from the defaults.
func (c Config) Flags() (out []string) {
	if c.Slots != runtime.NumCPU() {
		out = append(out, "--slots", fmt.Sprint(c.Slots))
	}
	if c.Tempo != 1 && c.Tempo != 0 {
		out = append(out, "--tempo", fmt.Sprint(c.Tempo))
	}
	return out
}
