package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"runtime"

	"lanjobs/task"
	"lanjobs/task/names"
	"lanjobs/task/power"
	"lanjobs/task/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// Config configures a node. Flags > environment > default; there is no configuration file. Start from DefaultConfig.
type Config struct {
	DataDir string    // identity, Raft store, logs; one node per folder
	Name    string    // shown to people; the host name by default
	Listen  string    // ADDR:PORT of the cluster port; used once the node is a member
	Labels  []task.KV // nil = keep the saved labels, empty = none
	Slots   int       // attempts at once
	// Rules are what the owner of this machine lets the cluster do with it; a nil field keeps its saved value.
	Rules Rules
	// Embedded: inside `lanjobs run`, nothing listens, not even the unix socket.
	Embedded bool
	Version  string
	Exe      string // this binary, for the guard and the task helper
	Log      *slog.Logger
	Clock    task.Clock
	// Service is true if a service manager runs the node.
	Service bool
	// NoopRunner is for benchmarks: attempts succeed without a process.
	NoopRunner bool
	// Inhibitor keeps the machine awake, Sleeps tells when it goes to sleep.
	Inhibitor power.Inhibitor
	Sleeps    func(context.Context, task.Clock, power.Sleeper) error
	// Tempo multiplies Raft's time-outs for slow disks and Wi-Fi; 1 by default.
	Tempo float64
}

// DefaultConfig returns the default configuration for this user and machine.
func DefaultConfig() Config {
	host, _ := os.Hostname()
	exe, _ := os.Executable()
	return Config{
		DataDir: defaultDataDir(),
		Name:    names.Clean(host),
		Listen:  transport.DefaultListen(),
		Slots:   runtime.NumCPU(),
		Exe:     exe,
		Log:     slog.New(slog.DiscardHandler),
		Clock:   sysclock.New(), Inhibitor: power.SystemInhibitor(), Sleeps: power.WatchSleep,
		Tempo: 1,
	}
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

// DataDirIn returns where a node of another user keeps its data, by that user's home.
func DataDirIn(home string) string {
	switch runtime.GOOS {
	case "darwin":
		return filepath.Join(home, "Library", "Application Support", "lanjobs")
	case "windows":
		return filepath.Join(home, "AppData", "Roaming", "lanjobs")
	}
	return filepath.Join(home, ".local", "share", "lanjobs")
}

// Validate returns all faults at once.
func (c Config) Validate() error {
	var errs []error
	if c.DataDir == "" {
		errs = append(errs, errors.New("data folder is empty: set --data-dir"))
	}
	if hidden := names.Hidden(c.Name); hidden != "" {
		errs = append(errs, fmt.Errorf("node name %q has %s: write %s", c.Name, hidden, names.Clean(names.Visible(c.Name))))
	} else if c.Name == "" || c.Name != names.Clean(c.Name) {
		errs = append(errs, fmt.Errorf("node name %q: use a-z, 0-9 and -, at most %d characters (for example %q)", c.Name, task.MaxNameLength, names.Clean(c.Name)))
	}
	if c.Slots < 1 || c.Slots > task.MaxSlots {
		errs = append(errs, fmt.Errorf("slots %d: use 1 to %d", c.Slots, task.MaxSlots))
	}
	if err := c.Rules.fault(); err != nil {
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// ListenAddr returns the address of the cluster port: that of the command line, else the one that init or join was told.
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

// AuditDir is the folder of the audit log.
func (c Config) AuditDir() string { return filepath.Join(c.DataDir, "audit") }

// RunnerDir is the runner's folder. It is absolute, as tasks run elsewhere.
func (c Config) RunnerDir() (string, error) { return filepath.Abs(filepath.Join(c.DataDir, "runner")) }

// Addresses returns the addresses under which this machine can be reached, best first: those in use toward other machines, as far as they are
// known.
func Addresses(listen netip.AddrPort, toward ...netip.Addr) []string {
	table, err := discovery.SystemInterfaces()
	if err != nil && listen.Addr().IsUnspecified() {
		return nil
	}
	var out []string
	for _, a := range discovery.ListenAddrs(listen, table, toward) {
		out = append(out, a.String())
	}
	return out
}

// Owner names the user of this process for the audit log, as user@machine.
func Owner() string {
	host, _ := os.Hostname()
	name := "owner"
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	return name + "@" + names.Clean(host)
}

// Flags returns the flags of serve that differ from the defaults, apart from what Settings keeps otherwise.
func (c Config) Flags() (out []string) {
	if c.Slots != runtime.NumCPU() {
		out = append(out, "--slots", fmt.Sprint(c.Slots))
	}
	if c.Tempo != 1 && c.Tempo != 0 {
		out = append(out, "--tempo", fmt.Sprint(c.Tempo))
	}
	return out
}
