package jobs

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/task"
)

// noteActiveVenv warns if a command that goes to a node is a program of the Python environment that is active in the user's shell. Tasks
// have the PATH of their machine, so they would silently run another Python.
func noteActiveVenv(c *command.Call, spec *task.Spec) {
	st, getenv := &spec.Stages[0], c.Reach.Machine.Getenv
	venv := cmp.Or(getenv("VIRTUAL_ENV"), getenv("CONDA_PREFIX"))
	if !c.Dash || venv == "" || st.SetsUp() || strings.ContainsAny(c.After[0], `/\`) ||
		slices.ContainsFunc(st.Env, func(kv task.KV) bool { return kv.Name == "PATH" }) {
		return
	}
	name := c.After[0]
	for _, program := range []string{filepath.Join(venv, "bin", name), filepath.Join(venv, "Scripts", name+".exe")} {
		if _, err := os.Stat(program); err == nil {
			c.Screen.Say("lanjobs: note: tasks do not get your active Python environment; each machine runs its own %s.\n"+
				"%sTo use yours where it exists, write %s. To make one on each machine:\n"+
				`%s--files . --setup 'python3 -m venv "$%s" && pip install -r requirements.txt'`, name, exit.Indent, task.ShowFile(program), exit.Indent, task.SetupDirVar)
			return
		}
	}
}
