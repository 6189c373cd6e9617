// Package service installs and controls a service of this machine, by systemd, launchd or the service control manager of Windows. It knows no
// node: a service is a command line.
//
// The units are templates of this package. However the node ends, its manager starts it again after 2 seconds. Managers stop the node
// only, never its guard: running tasks wait there for the next node (KillMode=process, AbandonProcessGroup). An orderly end has 90 seconds,
// enough to give work back and hand leadership over. Units contain no address, since machines get new ones.
//
// If a manager refuses something, the error has the manager's own words, and the previous unit file is restored.
package service

import (
	"context"
	"errors"
	"fmt"
)

// Name is the service's name for every manager.
const Name = "lanjobs"

// Mark begins the first line of every unit that this package wrote. A unit without it is somebody's own and is left alone.
const Mark = "Written by lanjobs service install"

// ExitLeft is the exit code of a node that left its cluster: its data were put aside, and it is not to be started again. It is also
// what systemctl says of a unit that does not run.
const ExitLeft = 3

// Spec is what a service runs.
type Spec struct {
	Exe     string   // absolute
	Args    []string // without the program
	User    string   // "" = the service manager's own user
	Home    string   // home folder of User
	DataDir string   // of the node: absolute
	LogFile string   // where launchd writes the node's output
	Path    string   // where the programs of jobs are looked for; "" = where the manager says
	// Password of User, where the manager wants one (Windows).
	Password string
}

// State is what a manager knows of the service.
type State struct {
	Manager   string `json:"manager"` // systemd, launchd, windows
	Unit      string `json:"unit"`    // its file, or its name
	Installed bool   `json:"installed"`
	Ours      bool   `json:"-"`       // written by this package
	Running   bool   `json:"running"` // running or starting
	AtBoot    bool   `json:"starts_with_machine"`
	PID       int    `json:"pid,omitempty"`
	User      string `json:"user,omitempty"`
	DataDir   string `json:"data_dir,omitempty"`
	Exe       string `json:"program,omitempty"`
}

// Manager is the service manager of a machine or of one user.
type Manager interface {
	// Check returns an ErrNoManager with the reason if the manager does not run here. Unit works all the same.
	Check(context.Context) error
	// Unit returns what Install would give the manager, for people.
	Unit(Spec) (place, text string)
	// Install registers or replaces the service, enables it at boot and starts it. A *Warning means that it succeeded with a limitation.
	Install(context.Context, Spec) error
	Uninstall(context.Context) error // stopped first; one that is not there is no error
	Start(context.Context) error
	Stop(context.Context) error // returns when it has ended
	State(context.Context) (State, error)
}

// ErrNoManager means that no service manager that this package knows runs here.
var ErrNoManager = errors.New("no service manager")

// Warning is what a person has to know of a service that was installed.
type Warning struct{ Text string }

func (w *Warning) Error() string { return w.Text }

// Host is the machine as a manager needs it; System is the real one.
type Host interface {
	// Run runs a program and returns its output. An error has the last line of it.
	Run(ctx context.Context, name string, args ...string) (string, error)
	ReadFile(name string) ([]byte, error)
	WriteFile(name string, text []byte) error // also creates the parent folders
	Remove(name string) error
	Exists(name string) bool
	Getenv(name string) string
	UID() int
	Home() string
}

// New returns the manager of the machine, or with user that of the calling user.
func New(h Host, goos string, user bool) (Manager, error) {
	switch {
	case goos == "linux":
		return &systemd{h, user}, nil
	case goos == "darwin":
		return &launchd{h, user}, nil
	case goos == "windows" && !user:
		return newSCM(), nil
	case goos == "windows":
		return nil, fmt.Errorf("%w for single users on Windows", ErrNoManager)
	}
	return nil, fmt.Errorf("%w known for %s", ErrNoManager, goos)
}
