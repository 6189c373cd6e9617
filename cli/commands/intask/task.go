package intask

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// Group returns `lanjobs task` and its subcommands, which a job's script calls while it runs, for example to save a checkpoint.
func Group() *command.Command {
	need := command.Flag{Name: "need", Value: time.Duration(0), Usage: "fail with exit code 7 if the lease is valid for less than `TIME`"}
	return &command.Command{Name: "task", Short: "commands for use inside a task: lanjobs help tasks", Commands: []*command.Command{
		{Name: "info", Short: "print this task's details as JSON, including any reason to stop", Run: inTask(taskInfo)},
		{Name: "checkpoint", Operands: "[get]", Max: 1, Short: "save standard input and the checkpoint_files; get: print the last one", Run: inTask(taskCheckpoint),
			Flags: []command.Flag{{Name: "at-stop", Value: false, Usage: "save even if the stop signal has ended a step; for a call that saves only finished work, as in a trap"}}},
		{Name: "progress", Operands: "DONE", Min: 1, Max: 1, Short: "report progress: 40% or 3/10", Run: inTask(taskProgress),
			Flags: []command.Flag{{Name: "message", Short: "m", MayBeEmpty: true, Usage: "describe the current step: `TEXT` (may be empty)"}}},
		{Name: "next", Short: "finish the current item and print the next one; exit 1 if none is left", Run: inTask(taskNext)},
		{Name: "range", Short: "print the range of this task, as START END; END is not part of the range", Run: inTask(taskRange),
			Flags: []command.Flag{{Name: "cursor", Value: int64(0), Usage: "report that work on the numbers from `N` up has not started, so another machine may take them"}}},
		{Name: "lease", Short: "show as JSON whether the lease is still valid", Run: inTask(taskLease), Flags: []command.Flag{need}},
		{Name: "output", Operands: "NAME VALUE", Min: 1, Max: 2, Short: "register an output for later stages", Run: taskOutput},
		{Name: "result", Operands: "FILE…", Min: 1, Max: -1, Short: "save results now; the next attempt finds them in its directory", Run: inTask(taskResult)},
		{Name: "input", Operands: "STAGE.NAME", Min: 1, Max: 1, Short: "print an output of an earlier stage, one line per task", Run: inTask(taskInput)},
		{Name: "inputs", Operands: "STAGE", Min: 1, Max: 1, Short: "print all outputs of an earlier stage: task number, name, value", Run: inTask(taskInputs),
			Flags: []command.Flag{{Name: "missing", Value: false, Usage: "print the tasks that did not succeed, instead of the outputs"}}},
		{Name: "files", Operands: "GLOB…", Min: 1, Max: -1, Short: "register the names of matching files as the output \"files\"", Run: inTask(taskFiles)},
		{Name: "guard", Operands: "-- COMMAND…", Line: true, Short: "run a command only while the lease is valid",
			Run: inTask(taskGuard), Flags: []command.Flag{need}},
		{Name: "defer", Operands: "TIME", Min: 1, Max: 1, Short: "postpone this task; it runs again after TIME, such as 10m", Run: inTask(taskDefer)},
		selfTestCommand(),
		videoCommand(),
		{Name: "state", Short: "read and write values shared by the job's tasks", Commands: []*command.Command{
			{Name: "get", Operands: "KEY", Min: 1, Max: 1, Takes: command.TakesOutput, Short: "print a value; -o json: with its version", Run: inTask(taskStateGet)},
			{Name: "put", Operands: "KEY [VALUE]", Min: 1, Max: 2, Short: "write a value, from standard input if not given; prints its version", Run: inTask(taskStatePut),
				Flags: []command.Flag{{Name: "if-version", Value: uint64(0), Usage: "write only if the value still has version `V` (0: it does not exist); otherwise exit with code 7"}}},
		}},
	}}
}

// inTask wraps a `lanjobs task` subcommand and passes it a client for the socket of the running attempt.
func inTask(do func(context.Context, *command.Call, *taskclient.Client) error) func(context.Context, *command.Call) error {
	return func(ctx context.Context, c *command.Call) error {
		t, err := taskclient.New(c.Machine.Getenv, c.Clock)
		if err != nil {
			return err
		}
		defer t.Close()
		return do(ctx, c, t)
	}
}

func taskInfo(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	info, err := t.Info(ctx)
	if err != nil {
		return err
	}
	return screen.WriteJSON(c.Screen.Stdout, info, "  ")
}

func taskCheckpoint(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	if len(c.Args) == 1 && c.Args[0] != "get" {
		return c.Usage("unknown operand %q. Use \"get\" to print the last checkpoint, or no operand to save standard input.", c.Args[0])
	}
	if len(c.Args) == 1 {
		data, _, err := t.Checkpoint(ctx)
		if err == nil {
			_, err = c.Screen.Stdout.Write(data)
		}
		return err
	}
	if c.Input.TTY {
		return c.Usage("the checkpoint comes from standard input: %s", paste.Line("echo 5 | "+c.Path))
	}
	data, err := c.Input.Read(ctx, "-", task.MaxCheckpointBytes+1)
	if err != nil {
		return err
	}
	save := t.SaveCheckpoint
	if c.Flags.Bool("at-stop") {
		save = t.SaveCheckpointAtStop
	}
	reply, err := save(ctx, data)
	if reply.Note != "" {
		c.Report.Warn("lanjobs: %s.", reply.Note)
	}
	return err
}

func taskProgress(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	return t.Progress(ctx, c.Args[0], c.Flags.String("message"))
}

func taskNext(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	item, ok, err := t.Next(ctx)
	switch {
	case err != nil:
		return err
	case !ok:
		return exit.Silently(exit.Bad)
	}
	_, err = fmt.Fprintln(c.Screen.Stdout, item)
	return err
}

func taskRange(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	ask := t.Range
	if c.Flags.IsSet("cursor") {
		ask = func(ctx context.Context) (task.ShardRange, error) { return t.SetCursor(ctx, c.Flags.Int64("cursor")) }
	}
	now, err := ask(ctx)
	if err != nil {
		return err
	}
	return c.Screen.Print(fmt.Sprint(now.Start, now.End))
}

func taskLease(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	info, err := t.Lease(ctx, c.Flags.Duration("need"))
	if err != nil {
		return err
	}
	return screen.WriteJSON(c.Screen.Stdout, info, "")
}

func taskResult(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	return t.SaveResults(ctx, c.Args)
}

func taskOutput(ctx context.Context, c *command.Call) error {
	if len(c.Args) == 2 {
		return inTask(putOutput)(ctx, c)
	}
	if name, value, isPair := strings.Cut(c.Args[0], "="); isPair {
		return c.Usage("write a space between the name and the value: %s", paste.Command("lanjobs task output %s %s", name, value))
	}
	return c.Usage("VALUE is missing. Usage: %s", command.UsageLine(c.Command, c.Path))
}

func putOutput(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	return t.Output(ctx, c.Args[0], c.Args[1])
}

func taskInput(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	values, err := t.Input(ctx, c.Args[0])
	if err != nil {
		return err
	}
	awaitFiles(ctx, c, values)
	return c.Screen.Print(values...)
}

func taskInputs(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	missing := c.Flags.Bool("missing")
	inputs, err := t.Inputs(ctx, c.Args[0], missing)
	if err != nil {
		return err
	}
	awaitFiles(ctx, c, task.Map(inputs, func(in task.Input) string { return in.Value }))
	return c.Screen.Print(task.Map(inputs, func(in task.Input) string {
		if missing {
			return strconv.Itoa(in.Shard)
		}
		head := fmt.Sprintf("%d\t%s\t", in.Shard, in.Name) // the prefix for each line of a multi-line value
		return head + strings.ReplaceAll(in.Value, "\n", "\n"+head)
	})...)
}

func taskGuard(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	if len(c.After) == 0 {
		return c.Usage("no command. Usage: %s", command.UsageLine(c.Command, c.Path))
	}
	code, err := t.Guard(ctx, c.Flags.Duration("need"), c.After)
	if err == nil {
		return exit.Silently(code) // the command has printed its own error
	}
	if code := notStarted(err); code != 0 {
		return &exit.Error{Code: code, Detail: fmt.Sprintf("cannot start %q: %v", c.After[0], cmp.Or(errors.Unwrap(err), err)), Cause: err}
	}
	return err
}

// Windows has these errors in place of ENOEXEC. No Unix uses their numbers.
const (
	errBadExeFormat = syscall.Errno(193)
	errWrongMachine = syscall.Errno(216)
)

// notStarted returns the exit code that a shell uses if a command is missing (127) or not executable (126). It returns 0 for other errors.
func notStarted(err error) int {
	switch {
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return 127
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.ENOEXEC), errors.Is(err, errBadExeFormat), errors.Is(err, errWrongMachine):
		return 126
	}
	return 0
}

func taskDefer(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	wait, err := command.ParseDuration(c.Args[0])
	if err != nil {
		return c.Usage("%q is not a valid duration: %v.", c.Args[0], err)
	}
	return t.Defer(ctx, wait)
}

func taskStateGet(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	value, version, err := t.StateGet(ctx, c.Args[0])
	if err != nil {
		return err
	}
	if c.Screen.ForPrograms() {
		return c.Screen.Show(screen.Answer{Value: map[string]any{"key": c.Args[0], "value": string(value), "version": version}})
	}
	return c.Screen.Write(string(value))
}

func taskStatePut(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	var value []byte
	if len(c.Args) == 2 {
		value = []byte(c.Args[1])
	} else {
		var err error
		if value, err = c.Input.Read(ctx, "-", task.MaxStateValueBytes+1); err != nil {
			return err
		}
	}
	version, err := t.StatePut(ctx, c.Args[0], value, command.Given(c, "if-version", c.Flags.Uint64("if-version")))
	if err != nil {
		return err
	}
	return c.Screen.Print(fmt.Sprint(version))
}

// settled is how long a file must be unchanged before a scheduled job processes it, in case it is still being copied.
const settled = time.Minute

// taskFiles stores the names of matching files as an output value of the task, so that a later stage can run one shard per file.
func taskFiles(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	found, omitted, err := jobfile.List(os.DirFS, c.Input.Dir, c.Args)
	if err != nil {
		return err
	}
	for _, text := range task.ShowOmissions(omitted) {
		c.Report.Note("left out: %s", text)
	}
	scheduled := c.Machine.Getenv("LANJOBS_SCHEDULED_FOR") != ""
	if len(found) == 0 && !scheduled {
		return &exit.Error{Code: task.DataError, Detail: fmt.Sprintf("no file in %s matches %s.", c.Input.Dir, strings.Join(c.Args, " or "))}
	}
	found = slices.DeleteFunc(found, func(name string) bool {
		switch info, err := os.Stat(c.Input.Path(name)); {
		case err != nil:
			c.Report.Note("%q is left out: %v", name, err)
		case names.Unfit(name) != "" || strings.ContainsAny(name, "\r\n"):
			c.Report.Note("%q is left out: its name has a line break or is not UTF-8. Rename it.", name)
		case scheduled && c.Clock.Wall().Sub(info.ModTime()).Abs() < settled:
			c.Report.Note("%q has changed within the last minute and waits for the next run.", name)
		default:
			return false
		}
		return true
	})
	list := strings.Join(share.Composed(found), "\n")
	if len(jobfile.ListOutput)+len(list) > task.MaxOutputBytes {
		return &exit.Error{Code: task.DataError, Detail: fmt.Sprintf("the names of %d files in %s take more than %d KiB.", len(found), c.Input.Dir, task.MaxOutputBytes>>10),
			Hint: "Move finished files away, or run the job once on a machine that has the folder: " + paste.Command("lanjobs submit FILE") + ", without the key schedule"}
	}
	c.Report.Note("%s in %s", wording.Count(len(found), "file"), c.Input.Dir)
	return t.Output(ctx, jobfile.ListOutput, list)
}

// awaitFiles waits until the files that an earlier stage wrote to a network share are visible on this machine.
func awaitFiles(ctx context.Context, c *command.Call, values []string) {
	if missing := share.Await(ctx, c.Clock, strings.Split(strings.Join(values, "\n"), "\n")); len(missing) > 0 {
		c.Report.Note("lanjobs: these files are still not visible on the network share after a minute: %s", wording.FirstFew(missing, 3, ", "))
	}
}
