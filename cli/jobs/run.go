package jobs

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/task"
	"lanjobs/transport"
)

func runCommand() *command.Command {
	return &command.Command{
		Name: "run", Operands: "FILE | -- COMMAND…", Max: 1, Line: true, Short: "run a job and show its output",
		Takes: command.TakesNode,
		Long: `If a node runs on this machine, the job is submitted to it, and Ctrl-C only stops showing its output. Otherwise the job runs inside this
process: Ctrl-C stops it, a second Ctrl-C kills it. The exit code is 0 if the job succeeds.
A file or pipe gets all output, byte for byte; the task waits for a slow reader. If output is lost or repeated, the exit code is 1.
With -k only the attempt that counted is printed, also if a machine is lost. Output waits for its turn in $TMPDIR.

A command runs once, or for each file (--each), line (--lines), row (--csv) or machine (--all). It runs in the current directory, on the
machines that have it. With a list that names no file here, or with --all, the other machines take part too, in a private directory.
With --results or --files it always runs in a private directory: its files are sent to it, and results arrive in the current directory.
Unless the files of --each are sent, only machines that have the same files in that directory take the shards.
These placeholders are replaced in the command's arguments. In the script of sh -c they are quoted for you. Without one, {} is appended:
  {} the item   {.} without extension   {/} its name   {/.} its name without extension   {//} its directory   {#} the shard, from 0
  {+} all items of the shard (--size)   {lr} the cell of the column lr (--csv)
  lanjobs run --each 'in/*.mov' --results 'out/*.mkv' -- ffmpeg -i {} out/{/.}.mkv
  lanjobs run --lines urls.txt -k -j 4 -- curl -sI {} > heads.txt
  lanjobs run --csv params.csv --files . -k -- python3 sweep.py --lr {lr} > table.txt`,
		Flags: []command.Flag{
			{Name: "shards", Value: 0, Min: 1, Max: task.MaxShards, Usage: "run the command `N` times, with $LANJOBS_SHARD set to 0 … N-1"},
			{Name: "each", Usage: "run one shard per file that matches `GLOB`; - reads the names from standard input"},
			{Name: "lines", Usage: "run one shard per line of `FILE`; - is standard input"},
			{Name: "csv", Usage: "run one shard per row of the table in `FILE`; - is standard input"},
			{Name: "all", Value: false, Usage: "run the command once on every machine"},
			{Name: "null", Short: "0", Value: false, Usage: "the items of the list end with a zero byte, as from find -print0"},
			{Name: "size", Value: 0, Min: 1, Max: task.MaxShards, Usage: "give each shard `N` items of the list, as the arguments {+}"},
			{Name: "jobs", Short: "j", Value: 0, Usage: "run at most `N` shards at once, on all machines together; 0 means as many as fit"},
			{Name: "name", Usage: "call the job `NAME` (default: the name of the program)"},
			{Name: "files", Value: []string(nil), Usage: "send a folder, or the files that match `GLOB`, to each shard"},
			{Name: "results", Value: []string(nil), Usage: "copy back the result files that match `GLOB`"},
			{Name: "optional-results", Value: []string(nil), Usage: "like --results, but `GLOB` need not match a file"},
			{Name: "skip-existing", Value: false, Usage: "leave out the items whose results are already here"},
			forceFlag,
			{Name: "keep-order", Short: "k", Value: false, Usage: "print each shard's output whole, in the order of the list, without a prefix"},
			{Name: "setup", Usage: "run `SCRIPT` once on each machine first; programs in $LANJOBS_SETUP_DIR/bin then come first on the PATH"},
			{Name: "image", Usage: "run the command in a container of `IMAGE`, on Linux machines with docker or podman"},
			{Name: "gpu", Usage: "reserve `N` graphics cards for each shard, or a part of one such as 0.25"},
			{Name: "gpu-memory", Usage: "reserve `SIZE` of one graphics card for each shard, such as 6Gi"},
			{Name: "require", List: true, Usage: "run only on machines with these `LABELS`: gpu=true,os!=windows"},
			{Name: "on", Usage: "run only on machine `NODE`"},
			{Name: "workdir", MayBeEmpty: true, Usage: "run in `DIR` (default: the current directory); \"\" means a private directory"},
			{Name: "set", Value: []string(nil), Usage: "set `env.NAME=VALUE` in all stages; without =VALUE it is taken from your own environment"},
			{Name: "detach", Value: false, Usage: "submit the job and do not wait"},
			{Name: "local", Value: false, Usage: "run in this process even if a node runs here"},
		},
		Run: runRun,
	}
}

func runRun(ctx context.Context, c *command.Call) error {
	spec, err := runSpec(ctx, c)
	if errors.Is(err, errNothingLeft) {
		return nil
	} else if err != nil {
		return err
	}
	useAutoLease(ctx, c, spec)
	if err := checkRunLine(c, spec); err != nil {
		return err
	}
	if catch := c.Host.CatchBrokenPipes; catch != nil { // so that this command can stop its job, or say that it keeps running
		defer catch()()
	}
	local, detach := c.Flags.Bool("local"), c.Flags.Bool("detach")
	if local && detach {
		return c.Usage("--local and --detach cannot be used together: a --local job stops when this command exits.")
	}
	if detach && c.Flags.Bool("keep-order") {
		return c.Usage("--keep-order and --detach cannot be used together: --detach prints no output.")
	}
	if detach {
		noteActiveVenv(c, spec)
		if err := requireListedFiles(ctx, c, spec); err != nil {
			return err
		}
		return submit(ctx, c, []*task.Spec{spec}, nil)
	}
	if !local {
		switch _, err := c.RecentStatus(ctx); {
		case err == nil:
			if err := requireListedFiles(ctx, c, spec); err != nil {
				return err
			}
			requireProgram(c, &spec.Stages[0])
			noteActiveVenv(c, spec)
			return runJob(ctx, c, spec, false)
		case !errors.Is(err, transport.ErrNoNode):
			return err
		case c.Reach.Cluster != "":
			return err // never run a job locally that was meant for a cluster
		}
		if other := c.Reach.OtherNode(); other != nil {
			c.Screen.Say("lanjobs: %v This job runs in this process.", other)
		} else if _, exists := reach.NodeIn(c.Reach.DataDir()); exists {
			c.Screen.Say("lanjobs: the node of this machine does not run (start it: lanjobs restart); this job runs in this process.")
		}
	}
	return runEmbedded(ctx, c, spec)
}

// runSpec returns the job that the command line describes.
func runSpec(ctx context.Context, c *command.Call) (*task.Spec, error) {
	switch {
	case c.Dash && len(c.Args) > 0 && c.Flags.IsSet("each"):
		return nil, c.Usage("--each takes one pattern, but %q follows it. Put the pattern in quotes, so that the shell leaves it alone: --each '*.txt'", c.Args[0])
	case c.Dash && len(c.Args) > 0:
		return nil, c.Usage("%q and a command after \"--\" cannot be used together.", c.Args[0])
	case c.Dash && len(c.After) == 0:
		return nil, c.Usage("no command after \"--\".")
	case c.Dash:
		return commandSpec(ctx, c)
	case len(c.Args) == 0:
		return nil, c.Usage("nothing to run: give a job file, or a command after `--`. Usage: %s", command.UsageLine(c.Command, c.Path))
	}
	for _, name := range []string{"shards", "each", "lines", "csv", "all", "skip-existing", "null", "size", "jobs", "name", "files", "results", "optional-results", "gpu", "gpu-memory", "require", "on", "workdir", "setup", "image"} {
		if c.Flags.IsSet(name) {
			return nil, c.Usage("--%s only applies to a command after \"--\". For a job file, set it in the file: lanjobs help job.yaml", name)
		}
	}
	specs, _, err := loadAll(ctx, c, c.Args)
	if err != nil {
		return nil, suggestCommand(c, err)
	}
	if len(specs) > 1 {
		return nil, c.Usage("%s has %d jobs, but lanjobs run accepts only one. To run all of them: lanjobs submit %s --wait", c.Args[0], len(specs), c.Args[0])
	}
	if specs[0].Schedule != nil {
		c.Screen.Say("lanjobs: ignoring the schedule in %s; the job runs once, now.", c.Args[0])
		for _, name := range []string{"LANJOBS_SCHEDULED_FOR", "LANJOBS_AFTER_JOB_ID"} {
			if strings.Contains(specs[0].Source, name) {
				c.Screen.Say("      $%s is empty in this run. To have it set, submit the file and type: lanjobs schedule trigger %s", name, specs[0].Name)
			}
		}
		specs[0].Schedule = nil
	}
	return specs[0], nil
}

// suggestCommand adds a hint for people who have typed a program instead of a job file.
func suggestCommand(c *command.Call, err error) error {
	e, ok := errors.AsType[*exit.Error](err)
	isYAML := strings.HasSuffix(c.Args[0], ".yaml") || strings.HasSuffix(c.Args[0], ".yml")
	if _, missing := os.Stat(c.Input.Path(c.Args[0])); !ok || e.Cause != task.ErrInvalid || !errors.Is(missing, fs.ErrNotExist) || isYAML {
		return err
	}
	e.Hint = "If you mean the program: lanjobs run -- " + c.Args[0]
	return e
}
