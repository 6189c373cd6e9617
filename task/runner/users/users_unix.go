//go:build unix

package users

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/reading"
)

const usersSupported = true

// Credential returns the ids with which a child process starts, or nil for the ids of this process.
func (u *User) Credential() *syscall.Credential {
	if u == nil {
		return nil
	}
	groups, _ := u.groupsOn(runtime.GOOS)
	return &syscall.Credential{Uid: u.UID, Gid: u.GID, Groups: groups}
}

// OwnerOf returns the user that owns a file. It returns nil if the file belongs to the user of this process, or if this process
// is not root. The caller must ensure that other users cannot replace the file.
func OwnerOf(path string) *User {
	info, err := os.Lstat(path)
	if err != nil || os.Getuid() != 0 || files.OwnedByUs(info) {
		return nil
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	known, err := reading.Ask(context.Background(), reading.Process, database, func(context.Context) (*User, error) {
		u, err := user.LookupId(strconv.FormatUint(uint64(st.Uid), 10))
		if err != nil {
			return nil, err
		}
		return taskUserOf(u)
	})
	if err == nil {
		return known
	}
	return &User{Name: fmt.Sprint(st.Uid), UID: st.Uid, GID: st.Gid}
}

// may reports whether a directory's mode bits give the user a permission: 2 = write, 1 = enter. It ignores access control lists,
// so use it only to check a node's configuration, never to decide what a task may do.
func (u *User) may(info fs.FileInfo, right fs.FileMode) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	mode := info.Mode().Perm()
	switch {
	case !ok:
		return false
	case st.Uid == u.UID:
		return mode&(right<<6) != 0
	case st.Gid == u.GID || slices.Contains(u.Groups, st.Gid):
		return mode&(right<<3) != 0
	}
	return mode&right != 0
}

// checkFolder returns an error if the user cannot enter the runner's folder, or could replace the node's files in it.
func (u *User) checkFolder(dir string) error {
	const hint = "Keep this node's data in a folder that root owns and other users may enter, for example: --data-dir /var/lib/lanjobs"
	// Check only the folders above the data folder: the node itself sets the rights of the data folder and those below it.
	if barred := firstParent(filepath.Dir(filepath.Dir(dir)), func(info fs.FileInfo) bool { return !u.may(info, 1) }); barred != "" {
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("user %s may not enter %s, so its tasks could not reach their working directories in %s", u.Name, barred, dir), hint)
	}
	if rules := firstParent(filepath.Join(dir, "attempt"), u.canReplaceIn); rules != "" {
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("user %s can rename and replace what is in %s, so its tasks could replace files of this node", u.Name, rules), hint)
	}
	return nil
}

// canReplaceIn reports whether the user can replace files of other users in a directory.
func (u *User) canReplaceIn(info fs.FileInfo) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	owns := ok && st.Uid == u.UID
	isSticky := info.Mode()&fs.ModeSticky != 0
	return owns || u.may(info, 2) && !isSticky
}

// firstParent returns the topmost directory on the path to dir that satisfies a condition, or "" if none does. It includes dir itself.
func firstParent(dir string, is func(fs.FileInfo) bool) string {
	if parent := filepath.Dir(dir); parent != dir {
		if at := firstParent(parent, is); at != "" {
			return at
		}
	}
	if info, err := os.Stat(dir); err == nil && is(info) {
		return dir
	}
	return ""
}

// CanUse reports whether the user may enter a folder, and with write also change it. A process of that user finds out, so that access
// lists and network shares count. If none can be started, the answer is true.
func (u *User) CanUse(ctx context.Context, dir string, write bool) bool {
	script := `cd "$0"`
	if write {
		script += " && test -r . && test -w ."
	}
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", script, dir)
	cmd.Dir = "/"
	cmd.Env = []string{}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: u.Credential()}
	return cmd.Run() == nil || cmd.ProcessState == nil
}
