package intask

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/task"
	taskclient "lanjobs/task/client"
	"lanjobs/task/jobfile"
	"lanjobs/task/names"
	"lanjobs/task/share"
)

// settled is how long a file must be unchanged before a scheduled run takes it. Somebody may still be copying it.
const settled = time.Minute

// taskFiles lists files for the shards of a later stage.
func taskFiles(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	found, err := jobfile.List(os.DirFS, c.Input.Dir, c.Args)
	if err != nil {
		return err
	}
	scheduled := c.Machine.Getenv("LANJOBS_SCHEDULED_FOR") != ""
	if len(found) == 0 && !scheduled {
		return &exit.Error{Code: task.DataError, Detail: fmt.Sprintf("no file in %s matches %s.", c.Input.Dir, strings.Join(c.Args, " or "))}
	}
	found = slices.DeleteFunc(found, func(name string) bool {
		switch info, err := os.Stat(c.Input.Path(name)); {
		case err != nil:
			c.Screen.Say("%q is left out: %v", name, err)
		case names.Unfit(name) != "" || strings.ContainsAny(name, "\r\n"):
			c.Screen.Say("%q is left out: its name has a line break or is not UTF-8. Rename it.", name)
		case scheduled && c.Clock.Wall().Sub(info.ModTime()).Abs() < settled:
			c.Screen.Say("%q has changed within the last minute and waits for the next run.", name)
		default:
			return false
		}
		return true
	})
	list := strings.Join(share.Composed(found), "\n")
	if len(jobfile.ListOutput)+len(list) > task.MaxOutputBytes {
		return &exit.Error{Code: task.DataError, Detail: fmt.Sprintf("the names of %d files in %s take more than %d KiB.", len(found), c.Input.Dir, task.MaxOutputBytes>>10),
			Hint: "Move finished files away, or run the job once on a machine that has the folder: lanjobs submit FILE, without the key schedule"}
	}
	c.Screen.Say("%s in %s", task.Count(len(found), "file"), c.Input.Dir)
	return t.Output(ctx, jobfile.ListOutput, list)
}

// awaitFiles waits for the outputs of an earlier stage that are paths on a network share.
func awaitFiles(ctx context.Context, c *command.Call, values []string) {
	if missing := share.Await(ctx, c.Clock, strings.Split(strings.Join(values, "\n"), "\n")); len(missing) > 0 {
		c.Screen.Say("lanjobs: not on the share after a minute: %s", task.FirstFew(missing, 3, ", "))
	}
}
