package preflight

import (
	"fmt"
	"runtime"
	"slices"
	"strings"

	"lanjobs/task/spec/shell"
)

// setWithHome sets a variable to text, after replacing a leading ~/. A password is no path, so it stays as it is.
func (v *vars) setWithHome(name, text string) (err error) {
	if !isPassword(name) {
		if text, err = shell.ExpandHome(text, v.get); err != nil {
			return fmt.Errorf("variable %s %w", name, err)
		}
	}
	v.set(name, text)
	return nil
}

// expandFolder replaces the variables in a workdir. The ~ of a job file has become ${HOME}, which Windows does not set.
func (v *vars) expandFolder(text string) (string, error) {
	dir, err := v.expand(text)
	if rest, unset := strings.CutPrefix(dir, "${HOME}"); unset && runtime.GOOS == "windows" {
		return shell.ExpandHome("~/"+strings.TrimLeft(rest, "/"), v.get)
	}
	return dir, err
}

// isPassword reports whether the name of a variable says that it holds a password. RESTIC_PASSWORD does; RESTIC_PASSWORD_FILE does not.
func isPassword(name string) bool {
	name = strings.ToUpper(name)
	return slices.ContainsFunc([]string{"PASSWORD", "PASSPHRASE", "_PASS"}, func(end string) bool { return strings.HasSuffix(name, end) })
}
