package cli

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/nodeadmin"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/report"
	"lanjobs/node/machine/upgrade"
)

// installedVariable has the path of the program that handed a command over to this one.
const installedVariable = "LANJOBS_INSTALLED"

// ownCommands are never handed over. service install copies the program that was typed, and a task already finds the program of its node.
var ownCommands = []string{"service", "task"}

// handOver lets the program that lanjobs upgrade has left in the data folder run a command line, if that program is newer than this one
// and belongs to this user. It reports false if this program must run the command.
func handOver(ctx context.Context, w *command.World, args []string) (handed bool, err error) {
	if installed := os.Getenv(installedVariable); installed != "" {
		w.Host.Launch = func(_ string, args []string, log string) (<-chan error, error) { // permissions may be tied to the installed program
			return host.LaunchDetached(installed, args, log)
		}
		_ = os.Unsetenv(installedVariable) // cannot fail for this name
		return false, nil
	}
	cmd, path, rest := find(args)
	names := strings.Fields(path)[1:]
	isOwnCommand := len(names) > 0 && slices.Contains(ownCommands, names[0])
	if upgrade.Launched() || isOwnCommand || slices.Equal(args, []string{"--version"}) {
		return false, nil
	}
	dataDir := cmp.Or(nodeadmin.FlagValue(args, "data-dir"), os.Getenv("LANJOBS_DATA_DIR"), w.Machine.DataDir())
	folder := upgrade.FolderIn(dataDir)
	record, _ := folder.Read() // the node reports a damaged record, and other users cannot read it
	if _, help, _ := cmd.Sort(rest); path == "lanjobs serve" && !help {
		if p := record.Wanted(w.Host.Version); p == nil || !mayLaunch(w, folder, p) {
			return false, nil
		}
		return true, nodeadmin.Launch(ctx, command.NewCall(w, cmd, path), dataDir, args)
	}
	kept := record.Kept(w.Host.Version)
	if kept == nil {
		return false, nil
	}
	program, err := folder.ForCommand(kept.Sum)
	if err != nil {
		return false, nil
	}
	if path == "lanjobs version" {
		report.New(&w.Screen).Warn("lanjobs: %s is version %s. Since an upgrade it runs %s instead.", w.Host.Exe, w.Host.Version, program)
	}
	return replaceProcess(program, args, append(os.Environ(), installedVariable+"="+w.Host.Exe))
}

// mayLaunch reports whether this process may run a stored program as its node. If not, it must not write to the folder either.
func mayLaunch(w *command.World, folder upgrade.Folder, p *upgrade.Stored) bool {
	_, err := folder.ForNode(p.Sum)
	if err != nil && !os.IsNotExist(err) { // the shim forgets a program that is gone
		report.New(&w.Screen).Warn("lanjobs: version %s in the data folder is not used: %v.", p.Version, err)
		return false
	}
	return true
}
