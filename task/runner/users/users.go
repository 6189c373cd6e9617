package users

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"runtime"
	"strconv"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/reading"
)

// User is a user other than the node's own that tasks run as. It is sent to the guard process as JSON.
type User struct {
	Name   string   `json:"name"`
	Home   string   `json:"-"`
	UID    uint32   `json:"uid"`
	GID    uint32   `json:"gid"`
	Groups []uint32 `json:"groups,omitempty"`
}

func (u *User) Owner() files.Owner {
	if u == nil {
		return files.Owner{}
	}
	return files.Owner{UID: int(u.UID), GID: int(u.GID)}
}

// database names the user database for package reading. On a Mac it is a service, which may ask a server.
const database = "the user database"

// Current is user.Current with a timeout.
func Current() (*user.User, error) {
	return reading.Ask(context.Background(), reading.Process, "the node's entry in "+database, func(context.Context) (*user.User, error) { return user.Current() })
}

// Lookup returns a user from the machine's user database, or nil for the user that the node runs as.
func Lookup(name string) (*User, error) {
	u, err := reading.Ask(context.Background(), reading.Process, database, func(context.Context) (*User, error) {
		u, err := user.Lookup(name)
		if err != nil {
			return nil, fmt.Errorf("this machine has no user %q", name)
		}
		return taskUserOf(u)
	})
	if errors.Is(err, reading.ErrNoAnswer) {
		return nil, fmt.Errorf("cannot look for %q in %s: %w", name, database, err)
	}
	return u, err
}

func taskUserOf(u *user.User) (*User, error) {
	uid, err1 := strconv.ParseUint(u.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
	if err := errors.Join(err1, err2); err != nil {
		return nil, fmt.Errorf("user %q: %w", u.Username, err)
	}
	if int(uid) == os.Getuid() {
		return nil, nil
	}
	out := &User{Name: u.Username, Home: u.HomeDir, UID: uint32(uid), GID: uint32(gid)}
	groups, err := u.GroupIds()
	if err != nil {
		return nil, fmt.Errorf("groups of user %q: %w", u.Username, err)
	}
	for _, g := range groups {
		if n, err := strconv.ParseUint(g, 10, 32); err == nil {
			out.Groups = append(out.Groups, uint32(n))
		}
	}
	reading.Process.Note("the groups of user "+out.Name, out.checkGroups())
	return out, nil
}

func (u *User) checkGroups() error {
	_, lost := u.groupsOn(runtime.GOOS)
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("macOS gives a task at most %d, so tasks lack those with the ids %v. If they need one of these, take the user out of others", maxMacGroups, lost)
}

// Check reports why this node cannot run tasks as other users. runAs is the user of tasks whose job names none ("" = the node's own),
// allowed are the users that jobs may name, and dir is the runner's folder. The error is a *task.Problem.
func Check(runAs string, allowed []string, dir string) error {
	for _, name := range append([]string{runAs}, allowed...) {
		if name == "" {
			continue
		}
		if !usersSupported {
			return task.NewProblem(task.ErrInvalid, "running tasks as another user is not supported on this system", "Run the node as that user instead.")
		}
		u, err := Lookup(name)
		switch {
		case err != nil:
			return task.NewProblem(task.ErrInvalid, err.Error(), "")
		case u == nil:
		case os.Getuid() != 0:
			return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("only a node that runs as root can run tasks as user %s", name), "sudo lanjobs serve …, or run the node as that user")
		default:
			if err := u.checkFolder(dir); err != nil {
				return err
			}
		}
	}
	return nil
}
