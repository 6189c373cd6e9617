package taskclient

import (
	"context"
	"net/http"
)

// CheckpointRequest is what PUT /v1/checkpoint asks for.
type CheckpointRequest struct {
	Text []byte
	// AtStop says that the call saves only finished work, even if the stop signal has ended a step of the task. It is sent as ?at_stop=1.
	AtStop bool
}

// SaveCheckpointAtStop is SaveCheckpoint with CheckpointRequest.AtStop.
func (c *Client) SaveCheckpointAtStop(ctx context.Context, data []byte) (CheckpointReply, error) {
	return doJSON[CheckpointReply](ctx, c, http.MethodPut, "checkpoint?at_stop=1", data, nil)
}
