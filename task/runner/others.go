package runner

import (
	"context"
	"os"

	"lanjobs/task/runner/files"
	"lanjobs/task/runner/others"
	"lanjobs/task/yield"
)

// Others returns what runs on this machine besides the node and its tasks, and its load since the last call. Calls must not overlap.
func (r *Runner) Others(ctx context.Context) (yield.Sight, error) {
	own := others.Own{Roots: []int{os.Getpid()}, Marked: others.MarkedWith(files.MarkPrefix(r.cfg.Dir))}
	r.mu.Lock()
	for _, l := range r.links {
		own.Roots = append(own.Roots, l.hello.Pid)
	}
	r.containers.addOwn(&own)
	r.mu.Unlock()
	return r.meter.Look(ctx, own, r.clock.Awake())
}
