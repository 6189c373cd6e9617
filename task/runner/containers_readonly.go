package runner

import (
	"context"
	"errors"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/container"
)

// This file has the node's part in making a container read-only.

// readOnlyHint follows every failure in a read-only container. Programs report a refused write in too many ways to recognise it.
// An attached command finds the hint by its flag.
const readOnlyHint = "its container can write only to its mounts and $TMPDIR. If that is the cause, mount the folder with placement.paths, " +
	"or install in setup. With --set 'image_args=[--read-only=false]', it can write elsewhere, but those files are deleted"

// explainReadOnly adds readOnlyHint to the outcome of a command that has failed.
func explainReadOnly(o task.Outcome) task.Outcome {
	if o.End == task.EndExited && o.Lacks == (task.Need{}) {
		o.Message = task.OneLine(strings.TrimPrefix(o.Message+"; "+readOnlyHint, "; "))
	}
	return o
}

var errReadOnlyMount = errors.New("mounted read-only")

// writableAmong leaves out the folders that this machine has mounted read-only. One that does not answer counts as writable.
func (c *containers) writableAmong(ctx context.Context, folders []string) (writable []string) {
	r := c.runner
	for _, dir := range folders {
		_, err := r.preparer.probes.Ask(ctx, r.clock, "write to "+dir, func() ([]byte, error) {
			if container.IsMountedReadOnly(dir) {
				return nil, errReadOnlyMount
			}
			return nil, nil
		})
		if !errors.Is(err, errReadOnlyMount) {
			writable = append(writable, dir)
		}
	}
	return writable
}
