package client

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// CancelUnasked cancels a job that no person has asked to cancel, so that its tasks keep no files.
func (c *Client) CancelUnasked(ctx context.Context, job task.JobID, reason string) error {
	_, err := c.Write(ctx, apitype.CancelJob.At(job).Set("reason", reason).Set("automatic", "1"))
	if apitype.AddedAutomatic.Unknown(err) {
		_, err = c.Write(ctx, apitype.CancelJob.At(job).Set("reason", reason))
	}
	return err
}
