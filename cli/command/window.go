package command

import (
	"context"
	"errors"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// checkVersions returns an error if the node that has answered a status, or its leader, is too old for this program. A node of this
// program's version needs no check: it refuses such a leader itself, and knows sooner when that leader was upgraded.
func (c *Call) checkVersions(v *apitype.ClusterView) error {
	if p := v.VersionProblem(); p != nil && v.Version != c.Host.Version {
		return p
	}
	return nil
}

// ExplainOldNode replaces the error of a node that is too old to know a route or a parameter. It returns other errors as they are.
func (c *Call) ExplainOldNode(ctx context.Context, err error) error {
	if c.API == nil || !isUnknownRequest(err) {
		return err
	}
	v := c.API.Status(ctx)
	if v == nil {
		return err
	}
	if tooOld := c.checkVersions(v); tooOld != nil {
		return tooOld
	}
	return err
}

// isUnknownRequest reports whether err has the words with which every release refuses a route or a parameter that it does not know.
func isUnknownRequest(err error) bool {
	switch {
	case errors.Is(err, task.ErrNotFound):
		return strings.Contains(err.Error(), "the API has no endpoint")
	case errors.Is(err, task.ErrInvalid):
		return strings.Contains(err.Error(), "is not known here")
	}
	return false
}
