package agent

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/host"
	"lanjobs/cli/reach"
	"lanjobs/cli/service"
	"lanjobs/node/local"
	"lanjobs/task/power"
	"lanjobs/task/runner/output"
	"lanjobs/transport/identity"
)

func serveCommand() *command.Command {
	return &command.Command{
		Name: "serve", Short: "run the lanjobs node in the foreground", Takes: command.TakesDataDir,
		Long: `For service managers and containers. The commands submit, init and join start a node in the background by themselves. SIGTERM and Ctrl-C
stop the node: it hands over leadership and returns tasks that handle SIGTERM or have a checkpoint. Other tasks keep running for half a
minute, in which a new start takes them over. To move all tasks first: lanjobs node drain --self. The log goes to standard error.`,
		Flags: append([]command.Flag{
			{Name: "node-name", Usage: "`NAME` of this machine (default: its host name)"},
			{Name: "listen", Usage: "`ADDR[:PORT]` of the cluster port, once a member"},
			{Name: "label", Value: []string(nil), Usage: "label this machine `KEY=VALUE` (saved; \"\" removes all labels)"},
			{Name: "slots", Value: 0, Usage: "run `N` attempts at once (default: the number of processors)"},
			{Name: "tempo", Value: 0.0, Usage: "multiply the time-outs of elections by `N`, for slow disks and Wi-Fi (default 1)"},
			{Name: "log-format", Usage: "`FORMAT` of the log: text, json"},
			{Name: "debug", Value: false, Usage: "log more"},
			{Name: "service", Value: false, Usage: "a service manager runs it", Hidden: true},
			{Name: "noop-runner", Value: false, Usage: "for benchmarks: attempts succeed without a process", Hidden: true},
		}, ruleFlags()...),
		Run: func(ctx context.Context, c *command.Call) error {
			listen, err := listenAddress(c.Path, c.Flags.String("listen"))
			if err != nil {
				return err
			}
			cfg, err := c.Host.Config(host.ServeFlags{Listen: listen, Name: c.Flags.String("node-name"), Labels: c.Flags.StringSlice("label"), Rules: givenRules(c)})
			if err != nil {
				return err
			}
			if n := c.Flags.Int("slots"); n != 0 {
				cfg.Slots = n
			}
			if t := c.Flags.Float64("tempo"); t != 0 {
				cfg.Tempo = t
			}
			cfg.NoopRunner = c.Flags.Bool("noop-runner")
			if err := cfg.Validate(); err != nil {
				return c.Usage("%v", err)
			}
			cfg.Service = c.Flags.Bool("service")
			if cfg.Service {
				return serveService(ctx, c, cfg)
			}
			return serveNode(ctx, c, cfg)
		},
	}
}

// gcPercent lets the heap grow to four times what is in use. With Go's default a busy node spends a tenth of its processor time on garbage
// collection. GOGC in the environment overrides it.
const gcPercent = 300

// serveNode runs the node until the context ends. A stop by Ctrl-C or SIGTERM is no error.
func serveNode(ctx context.Context, c *command.Call, cfg local.Config) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	c.Screen.Stderr = boundLog(c.Screen.Stderr, cfg.DataDir)
	words := output.NewPipe(c.Screen.Stderr, c.Clock)
	defer words.Flush(time.Second)
	log, err := newLogger(c, words)
	if err != nil {
		return err
	}
	cfg.Log = log
	n, err := c.Host.Nodes.Open(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Host.StopAtOnce(n)()
	err = n.Run(ctx)
	if cause := context.Cause(ctx); errors.Is(cause, exit.ErrInterrupted) && (err == nil || errors.Is(err, context.Canceled) || errors.Is(err, exit.ErrInterrupted)) {
		return nil
	}
	return err
}

// serveService runs the node for a service manager. The exit code tells the manager not to restart a node that has left its cluster.
func serveService(ctx context.Context, c *command.Call, cfg local.Config) error {
	if err := logToFile(c, cfg.DataDir); err != nil {
		return err
	}
	return service.Managed(ctx, func(ctx context.Context) error {
		err := serveNode(ctx, c, cfg)
		if _, exists := reach.NodeIn(cfg.DataDir); err == nil && ctx.Err() == nil && !exists {
			return exit.Silently(service.ExitLeft)
		}
		return err
	})
}

// logToFile sends the log and crashes of a Windows service to a file, since it has no standard error.
func logToFile(c *command.Call, dir string) error {
	if c.Machine.GOOS != "windows" {
		return nil
	}
	if err := identity.MakeFolder(dir); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, host.LogName), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	c.Screen.Stderr = f // until the process ends
	return debug.SetCrashOutput(f, debug.CrashOptions{})
}

func newLogger(c *command.Call, to io.Writer) (*slog.Logger, error) {
	o := &slog.HandlerOptions{}
	if c.Flags.Bool("debug") {
		o.Level = slog.LevelDebug
	}
	switch format := c.Flags.String("log-format"); format {
	case "", "text":
		return slog.New(slog.NewTextHandler(to, o)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(to, o)), nil
	default:
		return nil, c.Usage("--log-format %q: text or json.", format)
	}
}

func ruleFlags() []command.Flag {
	return []command.Flag{
		{Name: "refuse-queue", Value: []string(nil), Usage: "refuse jobs of queue `NAME` (saved; \"\" accepts all queues)"},
		{Name: "run-as", Usage: "run tasks as `USER` if the node runs as root (saved; \"\" removes it)"},
		{Name: "allow-user", Value: []string(nil), Usage: "allow `USER` in job files (user: …) if the node runs as root (saved; \"\" removes all)"},
		{Name: "inhibit", Env: "LANJOBS_INHIBIT", Usage: "keep the machine awake while tasks run, `WHEN`: mains (not on battery), always, never (saved)"},
		{Name: "reserve", Value: 0, Usage: "keep `PERCENT` of the machine free of jobs (default 20; saved)"},
		{Name: "files-rate", Value: command.Size(0), Usage: "send files no faster than `RATE`: 5MB/s (0 = no limit; saved)"},
		{Name: "files-cache", Value: command.Size(0), Usage: "keep `SIZE` of files that no job needs any more (default 10GB; saved)"},
	}
}

func givenRules(c *command.Call) local.Rules {
	var r local.Rules
	if c.Flags.IsSet("refuse-queue") {
		r.Refuses = named(c.Flags.StringSlice("refuse-queue"))
	}
	if c.Flags.IsSet("run-as") {
		user := c.Flags.String("run-as")
		r.RunAs = &user
	}
	if c.Flags.IsSet("allow-user") {
		r.AllowUsers = named(c.Flags.StringSlice("allow-user"))
	}
	r.Inhibit = power.InhibitPolicy(c.Flags.String("inhibit"))
	if c.Flags.IsSet("reserve") {
		r.Reserve = new(c.Flags.Int("reserve"))
	}
	if c.Flags.IsSet("files-rate") {
		r.FilesRate = new(c.Flags.Int64("files-rate"))
	}
	if c.Flags.IsSet("files-cache") {
		r.FilesCache = new(c.Flags.Int64("files-cache"))
	}
	return r
}

// warnRoot warns that tasks of other people will run as root, and says how to avoid it.
func warnRoot(c *command.Call, r local.Rules) {
	if c.Machine.GOOS == "windows" || !c.Machine.Root() || r.RunAs != nil {
		return
	}
	again := strings.Join(append([]string{c.Path}, c.Args...), " ")
	c.Screen.Say("lanjobs: you are root, so this node runs as root, and so do the tasks that others in the cluster submit.")
	if user := c.Machine.Getenv("SUDO_USER"); user != "" && user != "root" {
		c.Screen.Say("%sTo run them as %s: press Ctrl-C now, or type sudo lanjobs leave later; then, without sudo: %s", exit.Indent, user, again)
		return
	}
	c.Screen.Say("%sTo run them as another user: press Ctrl-C now, or type lanjobs leave later; then: %s --run-as USER --data-dir /var/lib/lanjobs", exit.Indent, again)
}

// named removes empty words. It never returns nil, since an empty list removes the saved one.
func named(words []string) []string {
	out := []string{}
	for _, w := range words {
		if w != "" {
			out = append(out, w)
		}
	}
	return out
}
