package service

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
)

// Name is the name of the service on all systems.
const Name = "lanjobs"

// Mark is the text in the first line of every unit file that lanjobs writes. lanjobs never changes a unit file without it. It is
// fixed, because installed services contain it.
const Mark = "Written by lanjobs service install"

// ExitLeft is the exit code of a node that has left its cluster. It tells systemd not to restart the node.
const ExitLeft = 3

// Spec describes the service to install.
type Spec struct {
	Exe     string   // the absolute path of the program
	Args    []string // the arguments, without the program's name
	User    string   // the user to run as; empty means the service manager's own user
	Home    string   // home folder of User
	DataDir string   // the absolute path of the node's data folder
	LogFile string   // where launchd writes the node's output
	Path    string   // the PATH variable; empty means the service manager's default
	// Wakes gives the node the rights to set the alarm and to put the machine to sleep, as far as the service manager can.
	Wakes bool
	// Password is the password of User. Only Windows needs it.
	Password string
	// Undo, if not nil, is called before a failed Install starts the earlier service again. It puts back that service's program.
	Undo func()
}

// State is the state of the service, as the service manager reports it.
type State struct {
	Manager        string `json:"manager"` // "systemd", "launchd" or "windows"
	Unit           string `json:"unit"`    // the path of the unit file, or on Windows the service's name
	Installed      bool   `json:"installed"`
	Ours           bool   `json:"-"`       // lanjobs wrote the unit
	OfUser         bool   `json:"-"`       // the service belongs to one user, not to the machine
	Wakes          bool   `json:"-"`       // it was installed with Spec.Wakes
	RestrictsTasks bool   `json:"-"`       // on Windows: tasks run without the rights of an administrator
	Running        bool   `json:"running"` // the service is running or starting
	AtBoot         bool   `json:"starts_with_machine"`
	PID            int    `json:"pid,omitempty"`
	User           string `json:"user,omitempty"`
	DataDir        string `json:"data_dir,omitempty"`
	Exe            string `json:"program,omitempty"`
}

// Manager is the service manager of a machine or of one user.
type Manager interface {
	// Check returns an error that wraps ErrNoManager if the service manager is not running.
	Check(context.Context) error
	// Unit returns the path and text of the unit file that Install would write. It works even if the service manager is not running.
	Unit(Spec) (place, text string)
	// Install registers or replaces the service, enables it at boot and starts it. A *Warning means that it succeeded with a limitation.
	Install(context.Context, Spec) error
	Uninstall(context.Context) error // stops and removes the service; succeeds if it is not installed
	Start(context.Context) error
	Stop(context.Context) error // stops the service and waits until it has exited
	State(context.Context) (State, error)
}

// ErrNoManager means that this machine has no supported service manager.
var ErrNoManager = errors.New("no service manager")

// Warning is returned by Install if the service was installed with a limitation that the user should know about.
type Warning struct{ Text string }

func (w *Warning) Error() string { return w.Text }

// Host gives access to the machine's programs and files. System implements it, and tests replace it.
type Host interface {
	// Run runs a program and returns its output. If the program fails, the error is an *ExitError with the last lines of the output.
	Run(ctx context.Context, name string, args ...string) (string, error)
	ReadFile(name string) ([]byte, error)
	WriteFile(name string, text []byte, mode fs.FileMode) error // also creates the parent folders
	Remove(name string) error
	Exists(name string) bool
	Getenv(name string) string
	UID() int
	Home() string
}

// New returns the system-wide service manager, or the current user's if user is true.
func New(h Host, goos string, user bool) (Manager, error) {
	switch {
	case goos == "linux":
		return &systemd{h, user}, nil
	case goos == "darwin":
		return &launchd{h, user}, nil
	case goos == "windows" && !user:
		return newSCM(), nil
	case goos == "windows":
		return nil, fmt.Errorf("%w: Windows cannot run a service for one user (--user)", ErrNoManager)
	}
	return nil, fmt.Errorf("%w: lanjobs cannot install a service on %s", ErrNoManager, goos)
}
