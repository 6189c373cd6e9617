package host

import (
	"context"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"

	"lanjobs/cli/localnode/service"
	"lanjobs/node/machine/local"
	"lanjobs/node/members/joining"
	"lanjobs/node/raft/recovery"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// Nodes are the functions of package node that commands use. Tests replace them.
type Nodes struct {
	Config func() local.Config // returns the default configuration for this user
	Open   func(context.Context, local.Config) (Node, error)
	Create func(local.Config, string) (*apitype.InitView, error)
	Check  func(context.Context, local.Config) *apitype.DoctorView // runs the doctor's checks without a node
	Fix    func(ctx context.Context, cfg local.Config, goos string, port int, found []apitype.Finding) ([]string, error)
	Join   func(ctx context.Context, cfg local.Config, peer, token string, worker bool, old *joining.OldNode) (cluster string, err error)
	Find   func(context.Context, local.Config) ([]discovery.Found, error)
	Locate func(ctx context.Context, cfg local.Config, peer string) (addr string) // resolves a member's node name to its address
	Carry  func(ctx context.Context, cfg local.Config, peer string, worker bool) (cluster string, err error)
	Pair   func(ctx context.Context, cfg local.Config, peer string, worker bool, talk joining.Talk) (joining.Admission, error)

	StartFlags     func(dataDir string) ([]string, error) // returns the flags with which a stopped node last ran
	ConfirmMachine func(dataDir string) error             // binds a data folder to this machine after its system was reinstalled
	Restore        func(ctx context.Context, cfg local.Config, backup *transport.Backup, how recovery.How) (*transport.RestoreView, error)
	CheckStopped   func(ctx context.Context, cfg local.Config) error // fails if a stopped node has an only copy
	IsOwnCluster   func(ctx context.Context, cfg local.Config, peer, token string) bool
	SetAside       func(cfg local.Config) error
	CheckBackup    func(plain []byte) (*transport.RestoreView, error)
}

// Node is a node that runs in this process.
type Node interface {
	Run(context.Context) error // runs the node until the context ends or the node fails
	API() http.Handler
	Stop(context.Context) error // stops the node; kills tasks at once if the context has ended
}

// Hardware is the part of this machine that tests of the whole program replace.
type Hardware struct {
	Clock        task.Clock
	HideCPUSpeed bool // see local.Config
}

// Services gives access to the service managers. Tests replace it.
type Services struct {
	Manager  func(user bool) (service.Manager, error)
	Programs func(user bool, home string) string           // returns the folder into which to install lanjobs
	Account  func(name string) (owner *Account, err error) // looks up a user; "" means the current user
	// KillsAtLogout, if not nil, reports whether a node in the background would end with the login of its user.
	KillsAtLogout func(ctx context.Context, user string) bool
}

type Account struct {
	Name, Home string
	UID, GID   int
}

// SystemServices returns the service managers of this machine.
func SystemServices() Services {
	return Services{
		Manager:       func(user bool) (service.Manager, error) { return service.New(service.System{}, runtime.GOOS, user) },
		Programs:      programFolder,
		Account:       findAccount,
		KillsAtLogout: func(ctx context.Context, user string) bool { return service.KillsAtLogout(ctx, service.System{}, user) },
	}
}

// programFolder returns the system's usual folder for programs that are installed without a package manager.
func programFolder(user bool, home string) string {
	switch {
	case runtime.GOOS == "windows":
		return filepath.Join(os.Getenv("ProgramFiles"), "lanjobs")
	case user:
		return filepath.Join(home, ".local", "bin")
	}
	return "/usr/local/bin"
}

func findAccount(name string) (*Account, error) {
	u, err := user.Current()
	if name != "" {
		u, err = user.Lookup(name)
	}
	if err != nil {
		return nil, err
	}
	a := &Account{Name: u.Username, Home: u.HomeDir}
	if home, err := os.UserHomeDir(); err == nil && name == "" {
		a.Home = home // prefer $HOME to the user database, as the rest of lanjobs does
	}
	a.UID, _ = strconv.Atoi(u.Uid) // ids are not numbers on Windows, but are unused there
	a.GID, _ = strconv.Atoi(u.Gid)
	return a, nil
}
