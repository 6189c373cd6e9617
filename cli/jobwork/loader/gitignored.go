package loader

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task/spec/glob"
	"lanjobs/task/system/macos"
)

// gitIgnored returns the files and folders in dir that git ignores, relative to dir. Git itself is asked, because it also knows the user's
// own rules and which files are tracked in spite of a rule. checkout is false outside a checkout, and in a folder that is ignored as a whole.
func gitIgnored(ctx context.Context, dir string) (ignored []string, checkout bool, err error) {
	if !inCheckout(dir) {
		return nil, false, nil
	}
	program, missing := macos.SystemStubs.LookPath("git", os.Getenv("PATH"))
	if missing != nil {
		return nil, true, fmt.Errorf("%w (%v)", glob.ErrNoGit, missing)
	}
	git := func(args ...string) ([]byte, error) {
		return exec.CommandContext(ctx, program, append([]string{"-C", dir, "-c", "core.fsmonitor=false"}, args...)...).Output()
	}
	if _, err := os.Lstat(filepath.Join(dir, ".git")); err != nil {
		if _, err := git("check-ignore", "--quiet", "."); err == nil {
			return nil, false, nil
		}
	}
	out, err := git("ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		first, _, _ := strings.Cut(string(failed.Stderr), "\n")
		err = errors.New(screen.OneLine(first))
	}
	if err != nil {
		return nil, true, fmt.Errorf("%w (%v)", glob.ErrNoGit, err)
	}
	for name := range strings.FieldsFuncSeq(string(out), func(r rune) bool { return r == 0 }) {
		ignored = append(ignored, strings.TrimSuffix(name, "/"))
	}
	return ignored, true, nil
}

func inCheckout(dir string) bool {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	for last := ""; dir != last; last, dir = dir, filepath.Dir(dir) {
		if _, err := os.Lstat(filepath.Join(dir, ".git")); err == nil {
			return true
		}
	}
	return false
}
