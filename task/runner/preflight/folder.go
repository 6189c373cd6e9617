package preflight

import (
	"context"
	"errors"
	"os"
	"syscall"

	"lanjobs/task"
)

// MayBeFolder reports whether a path leads to a folder of this machine, or to a share that does not answer.
func (ps *Probes) MayBeFolder(ctx context.Context, clock task.Clock, path string) bool {
	_, err := ps.Ask(ctx, clock, "folder "+path, func() ([]byte, error) {
		info, err := os.Stat(path)
		if err == nil && !info.IsDir() {
			return nil, syscall.ENOTDIR
		}
		return nil, err
	})
	hangs := errors.Is(err, errNoAnswer) && !errors.Is(err, errTooManyHang)
	return err == nil || hangs
}
