package nodeadmin

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/localnode/service"
	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/local"
	"lanjobs/node/machine/upgrade"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

func serveCommand() *command.Command {
	return &command.Command{
		Name: "serve", Short: "run the lanjobs node in the foreground", Takes: command.TakesDataDir,
		Long: `For service managers and containers. The commands submit, init and join start a node in the background by themselves. SIGTERM and Ctrl-C
stop the node: it hands over leadership and stops the tasks that handle SIGTERM or have a checkpoint, so that they can move.
Other tasks keep running for half a minute, and survive if the node restarts in that time. The node gives its vote away
if the cluster cannot go on without it. To hand over everything: lanjobs stop. The log goes to standard error.`,
		Flags: append([]command.Flag{
			nameFlag,
			listenFlag,
			labelFlag,
			slotsFlag,
			tempoFlag,
			{Name: "log-format", Choices: []string{"text", "json"}, Usage: "`FORMAT` of the log: text, json"},
			{Name: "debug", Value: false, Usage: "also log debug messages"},
			{Name: "service", Value: false, Usage: "run under a service manager", Hidden: true},
			{Name: "noop-runner", Value: false, Usage: "for benchmarks: attempts succeed without a process", Hidden: true},
		}, ruleFlags...),
		Run: func(ctx context.Context, c *command.Call) error {
			cfg, err := nodeConfig(c)
			if err != nil {
				return err
			}
			ctx = obeyShim(ctx)
			if cfg.Service {
				return serveService(ctx, c, likeLastStart(c, cfg))
			}
			return serveNode(ctx, c, cfg)
		},
	}
}

// likeLastStart gives a service those flags of the node's last start that its command line lacks. service install cannot read them from
// a stopped node, because root must not trust a user's folder.
func likeLastStart(c *command.Call, cfg local.Config) local.Config {
	if local.CheckIdentity(cfg) != nil { // a folder of a later release must stay untouched
		return cfg
	}
	stored, _ := c.Host.Nodes.StartFlags(cfg.DataDir) // opening the node reports the error
	for i := 0; i+1 < len(stored); i += 2 {
		value := stored[i+1] // the node has checked it before it stored it
		switch flag := stored[i]; {
		case flag == "--slots" && !c.Flags.IsSet("slots"):
			cfg.Slots, _ = strconv.Atoi(value)
		case flag == "--tempo" && !c.Flags.IsSet("tempo"):
			cfg.Tempo, _ = strconv.ParseFloat(value, 64)
		case flag == "--listen" && !c.Flags.IsSet("listen"):
			cfg.Listen = value
		}
	}
	return cfg
}

// serveNode runs the node until the context ends. A stop by Ctrl-C or SIGTERM is no error.
func serveNode(ctx context.Context, c *command.Call, cfg local.Config) error {
	run := runNode
	if upgrade.FirstProcess() {
		run = runFirstProcess
	}
	err := run(ctx, c, cfg)
	if errors.Is(err, upgrade.ErrSwitch) {
		return switchProgram(ctx, c, cfg)
	}
	return err
}

// runNode runs the node in this process.
func runNode(ctx context.Context, c *command.Call, cfg local.Config) error {
	sysclock.RelaxTimers()
	defer manageHeap(ctx, c.Clock)()
	c.Screen.Stderr = boundLog(c.Screen.Stderr, cfg.DataDir)
	logPipe := output.NewPipe(c.Screen.Stderr, c.Clock)
	defer logPipe.Flush(time.Second)
	cfg.Log = newLogger(c, logPipe)
	n, err := c.Host.Nodes.Open(ctx, cfg)
	if err != nil {
		return err
	}
	warnOfIgnoredName(c, cfg)
	defer c.Host.StopAtOnce(n)()
	err = n.Run(ctx)
	wasInterrupted := errors.Is(context.Cause(ctx), exit.ErrInterrupted)
	endedCleanly := err == nil || errors.Is(err, context.Canceled) || errors.Is(err, exit.ErrInterrupted)
	if wasInterrupted && endedCleanly {
		return nil
	}
	return err
}

// warnOfIgnoredName logs that a member keeps its name in spite of --node-name. It is no error, because a service or a container must start.
func warnOfIgnoredName(c *command.Call, cfg local.Config) {
	given := c.Flags.String("node-name")
	self, err := identity.Read(cfg.DataDir)
	if err != nil || !self.Member() || given == "" || given == self.Name {
		return
	}
	cfg.Log.Warn("--node-name is ignored, because a member keeps its name. To rename this machine, let it leave and join again",
		"node", self.Name, "ignored", given)
}

// serveService runs the node for a service manager. A node that has left its cluster must not be restarted. systemd needs a special exit
// code for that, while launchd and Windows restart a service only after a failure.
func serveService(ctx context.Context, c *command.Call, cfg local.Config) error {
	if err := logToFile(c, cfg.DataDir); err != nil {
		return err
	}
	return managed(ctx, func(ctx context.Context) error {
		cfg.RestrictTasks = restrictsTasks(ctx, c)
		err := serveNode(ctx, c, cfg)
		if _, exists := client.NodeIn(cfg.DataDir); err == nil && ctx.Err() == nil && !exists && c.Machine.GOOS == "linux" {
			return exit.Silently(service.ExitLeft)
		}
		return err
	})
}

// logToFile sends the log and crashes of a Windows service to a file, since it has no standard error. A shim passes on those of its child.
func logToFile(c *command.Call, dir string) error {
	if c.Machine.GOOS != "windows" || upgrade.Launched() {
		return nil
	}
	if err := local.CheckFolder(dir); err != nil {
		return err
	}
	if err := identity.MakeFolder(dir); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, host.LogName), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	c.Screen.Stderr = f // the file stays open until the process exits
	return debug.SetCrashOutput(f, debug.CrashOptions{})
}

// warnRoot warns that tasks of other people will run as root, and says how to avoid it.
func warnRoot(c *command.Call, r local.Rules) {
	if c.Machine.GOOS == "windows" || !c.Machine.Root() || r.RunAs != nil {
		return
	}
	again := paste.Words(append(strings.Fields(c.Path), c.Args...)...)
	c.Report.Note("lanjobs: you are root, so this node runs as root, and so do the tasks that others in the cluster submit.")
	if user := c.Machine.Getenv("SUDO_USER"); user != "" && user != "root" {
		c.Report.Note("%sTo run tasks as %s, undo this (Ctrl-C now, or %s later). Then run without sudo: %s",
			exit.Indent, user, paste.Command("sudo lanjobs leave"), again)
		return
	}
	c.Report.Note("%sTo run tasks as another user, undo this (Ctrl-C now, or %s later). Then run: %s",
		exit.Indent, paste.Command("lanjobs leave"), paste.Command("%s --run-as USER --data-dir /var/lib/lanjobs", paste.Raw(again)))
}

func newLogger(c *command.Call, to io.Writer) *slog.Logger {
	o := &slog.HandlerOptions{ReplaceAttr: paste.PlainAttr}
	if c.Flags.Bool("debug") {
		o.Level = slog.LevelDebug
	}
	if c.Flags.String("log-format") == "json" {
		return slog.New(slog.NewJSONHandler(to, o))
	}
	return slog.New(slog.NewTextHandler(to, o))
}

// startNode starts the node in the background and then calls report. With --foreground it calls report first, and then runs the node in this
// process.
func startNode(ctx context.Context, c *command.Call, cfg local.Config, report func() error) error {
	if c.Flags.Bool("foreground") {
		if err := report(); err != nil {
			return err
		}
		return serveNode(ctx, c, cfg)
	}
	if _, err := c.Host.Start(ctx, append(forward(c, listenFlag, nameFlag, labelFlag, slotsFlag), forward(c, ruleFlags...)...), nil); err != nil {
		return err
	}
	return report()
}
