package container

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"lanjobs/task/text/names"
)

// IsMountedReadOnly reports whether a folder of the machine is on a read-only mount, with no writable mount below it. It hangs if the
// folder's share does.
func IsMountedReadOnly(dir string) bool {
	resolved, err := filepath.EvalSymlinks(dir)
	if err != nil || !errors.Is(unix.Access(resolved, unix.W_OK), unix.EROFS) {
		return false
	}
	writable, err := mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) {
		return !names.IsBelow(m.Mountpoint, resolved) || hasOption(m.Options, "ro"), false
	})
	return err == nil && len(writable) == 0
}

// xdgFolders maps the variables of the XDG Base Directory Specification to their defaults in the home folder.
var xdgFolders = map[string]string{
	"XDG_CACHE_HOME":  ".cache",
	"XDG_CONFIG_HOME": ".config",
	"XDG_DATA_HOME":   ".local/share",
	"XDG_STATE_HOME":  ".local/state",
}

// provideScratch points programs in a read-only container to folders that they can write. HOME stays: a writable one would swallow the
// files that are moved to ~, and would hide the image's settings.
func provideScratch(temp string) {
	if !isWritable(os.Getenv("TMPDIR")) {
		_ = os.Setenv("TMPDIR", temp)
	}
	home := os.Getenv("HOME")
	for variable, name := range xdgFolders {
		usual := filepath.Join(home, name)
		if os.Getenv(variable) != "" || isWritable(home) || isWritable(usual) {
			continue
		}
		dir := filepath.Join(temp, name)
		_ = os.MkdirAll(dir, 0o700) // the program that needs it reports the error
		// Programs must still find what the image has there, such as a model or their settings.
		for _, entry := range namesIn(usual) {
			_ = os.Symlink(filepath.Join(usual, entry), filepath.Join(dir, entry))
		}
		_ = os.Setenv(variable, dir)
	}
}

func isWritable(dir string) bool { return unix.Access(dir, unix.W_OK) == nil }
