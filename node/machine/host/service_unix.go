//go:build unix

package host

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// unit is the name of the unit that lanjobs service install writes.
const unit = "lanjobs.service"

// processes is the folder /proc. Tests replace it.
var processes = os.DirFS("/proc")

// InService reports whether this process runs in the control group of the systemd service, as its tasks do. sudo does not change that.
func InService() bool { return inService("self") }

func inService(process string) bool {
	groups, _ := fs.ReadFile(processes, path.Join(process, "cgroup")) // other systems have no such file
	return slices.Contains(strings.FieldsFunc(string(groups), func(r rune) bool { return r == '/' || r == '\n' }), unit)
}

// taskRunsSystemctl reports whether a task of the service is waiting for systemctl.
func taskRunsSystemctl() bool {
	names, _ := fs.Glob(processes, "[0-9]*/comm") // the pattern is valid
	return slices.ContainsFunc(names, func(file string) bool {
		name, _ := fs.ReadFile(processes, file) // the process may have ended
		return string(name) == "systemctl\n" && inService(path.Dir(file))
	})
}
