package jobs

import (
	"context"
	"path/filepath"

	"lanjobs/cli/command"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/taskclient"
)

// tellTask names the fetched files to the node, if this command runs in a task. They are still in the cluster, so the task may drop them.
func tellTask(ctx context.Context, c *command.Call, r *transfer.Results) {
	t, err := taskclient.New(c.Machine.Getenv, c.Clock)
	if err != nil {
		return
	}
	defer t.Close()
	paths := task.Map(r.Done, func(v apitype.ResultView) string { return filepath.Join(r.Into, r.NameOf(v)) })
	_ = t.NoteFetched(ctx, paths) // a failure only causes a needless warning
}
