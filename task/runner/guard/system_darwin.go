package guard

import (
	"syscall"

	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/users"
)

func becomeReaper() error { return nil }

func normalOOMScore() error { return nil }

func oomKills() (uint64, bool) { return 0, false }

func commandAttr(_ *cgroup.Group, u *users.User) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true, Credential: u.Credential()}
}

func threadID() int { return 0 }
