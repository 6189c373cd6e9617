package nodeadmin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/node/machine/gpus"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/spec/validate"
	"lanjobs/task/system/power"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

// Flags that several commands share.
var (
	nameFlag       = command.Flag{Name: "node-name", Usage: "`NAME` of this machine (default: its host name)"}
	listenFlag     = command.Flag{Name: "listen", Usage: "listen for other machines on `ADDR[:PORT]` (default: all addresses, port " + host.DefaultPort + ")"}
	labelFlag      = command.Flag{Name: "label", Value: []string(nil), Usage: "give this machine the label `KEY=VALUE` (kept across restarts; --label= removes all labels)"}
	slotsFlag      = command.Flag{Name: "slots", Value: 0, Usage: "run up to `N` tasks at once (default, or 0: the number of CPUs)"}
	gpusFlag       = command.Flag{Name: "gpus", Usage: "offer only these `GPUS` to jobs, such as 1 or 0,1 or nvidia or amd:1; also none or auto (kept across restarts)"}
	wakeFlag       = command.Flag{Name: "wake", Usage: "`WHEN` lanjobs may wake this machine: auto (for its work; it then sleeps again) or never (the default; kept across restarts)"}
	tempoFlag      = command.Flag{Name: "tempo", Value: 0.0, Rare: true, Usage: "multiply the election timeouts by `N`, for slow disks and Wi-Fi (default 1)"}
	foregroundFlag = command.Flag{Name: "foreground", Value: false, Usage: "run the node in the foreground"}
)

// ruleFlags set the rules by which the owner of a machine limits what jobs may do on it.
var ruleFlags = []command.Flag{
	{Name: "refuse-queue", Value: []string(nil), Rare: true, Usage: "refuse jobs of queue `NAME` (kept across restarts; --refuse-queue= accepts all queues)"},
	{Name: "run-as", MayBeEmpty: true, Rare: true, Usage: "run tasks as `USER` if the node runs as root (kept across restarts; --run-as= resets it)"},
	{Name: "allow-user", Value: []string(nil), Rare: true, Usage: "let jobs ask to run as `USER` if the node runs as root (kept across restarts; --allow-user= allows none)"},
	{Name: "allow-upgrade", Value: false, Rare: true, Usage: "with --run-as: let \"lanjobs upgrade\" replace this node's program, which gives admins root (kept across restarts)"},
	{Name: "reserve", Value: 0, Usage: "leave `PERCENT` of the machine's resources free of jobs (default 20; kept across restarts)"},
	gpusFlag,
	{Name: "files-rate", Value: command.Size(0), Rare: true, Usage: "send files no faster than `RATE`, such as 5MB/s (0 = no limit; kept across restarts)"},
	{Name: "files-cache", Value: command.Size(0), Rare: true, Usage: "cache up to `SIZE` of files that no job needs any more (default 10GB; kept across restarts)"},
	{Name: "inhibit", Env: "LANJOBS_INHIBIT", Rare: true, Usage: "`WHEN` tasks keep the machine awake: mains (not on battery), always, never (kept across restarts)"},
	wakeFlag,
}

// nodeConfig returns the configuration of the local node with the settings from the command line.
func nodeConfig(c *command.Call) (local.Config, error) {
	cfg, f := c.Host.Config(), c.Flags
	listen, err := listenAddress(c.Path, f.String("listen"))
	if err != nil {
		return cfg, err
	}
	if listen != "" {
		_ = f.Set("listen", listen) // a node started in the background gets this flag, now as ADDR:PORT
	}
	cfg.Listen, cfg.Name = cmp.Or(listen, cfg.Listen), cmp.Or(f.String("node-name"), cfg.Name)
	cfg.Slots, cfg.Tempo = cmp.Or(f.Int("slots"), cfg.Slots), cmp.Or(f.Float64("tempo"), cfg.Tempo)
	cfg.Service, cfg.NoopRunner = f.Bool("service"), f.Bool("noop-runner")
	cfg.Rules = local.Rules{
		Refuses:    givenList(c, "refuse-queue"),
		RunAs:      command.Given(c, "run-as", f.String("run-as")),
		AllowUsers: givenList(c, "allow-user"),
		Reserve:    command.Given(c, "reserve", f.Int("reserve")),
		FilesRate:  command.Given(c, "files-rate", f.Int64("files-rate")),
		FilesCache: command.Given(c, "files-cache", f.Int64("files-cache")),
		GPUs:       gpus.Choice(f.String("gpus")),
		Inhibit:    power.InhibitPolicy(f.String("inhibit")),
		Wake:       power.WakePolicy(f.String("wake")),
	}
	cfg.Rules.AllowUpgrade = command.Given(c, "allow-upgrade", f.Bool("allow-upgrade"))
	if f.IsSet("label") {
		cfg.Labels = []task.KV{} // an empty list removes the saved labels
	}
	for _, word := range givenList(c, "label") {
		name, value, ok := strings.Cut(word, "=")
		if !ok || name == "" {
			return cfg, c.Usage("--label %q: write KEY=VALUE.", word)
		}
		label := task.KV{Name: name, Value: value}
		if err := validate.MachineLabel(label); err != nil {
			return cfg, err
		}
		cfg.Labels = append(cfg.Labels, label)
	}
	if err := cfg.Validate(); err != nil {
		return cfg, c.Usage("%v", err)
	}
	return cfg, checkGPUs(c)
}

// checkGPUs refuses a --gpus that names a GPU which this machine lacks. lanjobs serve starts anyway, because a service must come up
// even if its driver is late. If nvidia-smi is slow, nothing is known yet, and nothing is refused.
func checkGPUs(c *command.Call) error {
	choice := gpus.Choice(c.Flags.String("gpus"))
	err := choice.Validate()
	if err == nil && choice != "" && choice != gpus.Auto && c.Command.Name != "serve" {
		if found := gpus.Find(context.Background(), gpus.ThisSystem(), choice, c.Clock).Found(); found.Slow {
			c.Report.Note("lanjobs: note: nvidia-smi is slow, so --gpus %s was not checked. In a minute, see: %s", choice, paste.Command("lanjobs doctor"))
		} else {
			err = found.CheckChoice()
		}
	}
	if err != nil {
		return c.Usage("%v.", err)
	}
	return nil
}

// givenList returns the non-empty values of a repeatable flag. It returns nil only if the flag was not given, because an empty list removes
// the saved values.
func givenList(c *command.Call, name string) []string {
	if !c.Flags.IsSet(name) {
		return nil
	}
	return slices.DeleteFunc(append([]string{}, c.Flags.StringSlice(name)...), func(w string) bool { return w == "" })
}

// forward returns the flags that the user has typed, as arguments for lanjobs serve. It skips values that come from the environment,
// which the new process inherits.
func forward(c *command.Call, flags ...command.Flag) (args []string) {
	for _, f := range flags {
		values := c.Flags.StringSlice(f.Name)
		v := c.Flags.String(f.Name)
		isInherited := f.Env != "" && v == c.Machine.Getenv(f.Env)
		if values == nil && c.Flags.IsSet(f.Name) && !isInherited {
			values = []string{v}
		}
		for _, v := range values {
			if f.TakesValue() {
				args = append(args, "--"+f.Name, v)
			} else {
				args = append(args, "--"+f.Name+"="+v)
			}
		}
	}
	return args
}

// likeLegacyNode gives cfg the name and the address of a stopped node of version 0.0.1 in its data folder, unless flags set them. The node
// that replaces it is then the same machine for the cluster. It reports whether there is such a node.
func likeLegacyNode(ctx context.Context, c *command.Call, cfg *local.Config) (found bool, err error) {
	self, err := identity.Read(cfg.DataDir)
	if err != nil || !self.Legacy() || checkStopped(ctx, c) != nil {
		return false, nil
	}
	settings, err := local.StoredSettings(cfg.DataDir)
	cfg.Name = cmp.Or(c.Flags.String("node-name"), self.Name)
	cfg.Listen = cmp.Or(c.Flags.String("listen"), settings.Listen, cfg.Listen)
	return true, err
}
