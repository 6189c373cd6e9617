package nodeadmin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/service"
	"lanjobs/cli/system"
	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/host"
	"lanjobs/node/machine/local"
	"lanjobs/node/machine/upgrade"
	"lanjobs/task/text/paste"
)

// Launch does what lanjobs serve does, with the program that an upgrade has left in a data folder. It passes args on unread, because that
// program may have flags that this one lacks.
func Launch(ctx context.Context, c *command.Call, dataDir string, args []string) error {
	if !slices.Contains(args, "--service") {
		return launch(ctx, c, dataDir, args)
	}
	if err := logToFile(c, dataDir); err != nil {
		return err
	}
	return managed(ctx, func(ctx context.Context) error { return launch(ctx, c, dataDir, args) })
}

// managed calls run under the service manager, and tells it in the node's own terms if the system shuts down.
func managed(ctx context.Context, run func(context.Context) error) error {
	return service.Managed(ctx, func(told context.Context) error {
		ctx, stop := context.WithCancelCause(context.WithoutCancel(told))
		defer stop(nil)
		defer context.AfterFunc(told, func() {
			if errors.Is(context.Cause(told), service.ErrShutdown) {
				stop(host.ErrShutdown)
			}
			stop(context.Cause(told))
		})()
		return run(ctx)
	})
}

// switchProgram goes on after the node in this process has stopped for an upgrade.
func switchProgram(ctx context.Context, c *command.Call, cfg local.Config) error {
	if upgrade.Launched() {
		return exit.Silently(upgrade.ExitSwitch)
	}
	args := os.Args[1:]
	if c.Command.Name != "serve" { // init and join have saved their other flags
		args = append([]string{"serve", "--data-dir", cfg.DataDir}, cfg.Flags()...)
	}
	debug.FreeOSMemory()
	return launch(ctx, c, cfg.DataDir, args)
}

// lockWait is how long a shim waits for the previous one, which ends a moment after its node.
const lockWait = 5 * time.Second

func launch(ctx context.Context, c *command.Call, dataDir string, args []string) error {
	folder, log := upgrade.FolderIn(dataDir), boundLog(c.Screen.Stderr, dataDir)
	var unlock func()
	taken := &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("another lanjobs already runs the node in %s.", dataDir), Hint: "See: " + paste.Command("lanjobs status")}
	err := client.Poll(ctx, c.Clock, lockWait/100, lockWait, taken, func() (free bool, err error) {
		unlock, free, err = system.LockFile(folder.LockPath())
		return free, err
	})
	if err != nil {
		return err
	}
	defer unlock()
	shim := upgrade.Shim{Folder: folder, Exe: c.Host.Exe, Version: c.Host.Version, Clock: c.Clock, Log: slog.New(slog.NewTextHandler(log, nil)),
		Start:   func(path string) (upgrade.Child, error) { return upgrade.StartChild(path, args, log) },
		Orderly: func(code int) bool { return code == exit.Done || code == service.ExitLeft }}
	if FlagValue(args, "log-format") == "json" {
		shim.Log = slog.New(slog.NewJSONHandler(log, nil))
	}
	end, err := shim.Run(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("record a step of the upgrade: %w", err)
	case end.Code < 0:
		return fmt.Errorf("the node has ended (%s)", end.Text)
	}
	return exit.Silently(end.Code) // the node has printed its own error
}

// FlagValue returns the last value of a flag in a command line that has not been parsed, or "".
func FlagValue(args []string, name string) (value string) {
	for i, word := range args {
		flag, given, joined := strings.Cut(word, "=")
		switch {
		case word == "--":
			return value
		case flag != "--"+name && flag != "-"+name:
		case joined:
			value = given
		case i+1 < len(args):
			value = args[i+1]
		}
	}
	return value
}

// obeyShim returns a context that also ends when this node's shim, if it has one, asks it to stop.
func obeyShim(ctx context.Context) context.Context {
	if !upgrade.Launched() {
		return ctx
	}
	ctx, stop := context.WithCancelCause(ctx)
	go func() {
		if upgrade.AwaitStop(os.Stdin) {
			stop(host.ErrShutdown)
		}
		stop(exit.ErrInterrupted)
	}()
	return ctx
}
