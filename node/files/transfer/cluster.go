package transfer

import (
	"context"
	"errors"
	"slices"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// askTimeout is the timeout for calls that transfer no file content.
	askTimeout = 20 * time.Second
	// maxAsked is the maximum number of files listed in one request.
	maxAsked = task.MaxFiles
	// fewOthers is the number of other machines up to which a machine asks all of them at once.
	fewOthers = 9
)

// cluster sends queries about files to the leader and to the other machines.
type cluster struct {
	Config
	largeFrom int64 // largeTransfer; less in tests with many machines
}

func (c *cluster) isSmall() bool { return len(c.Others()) <= fewOthers }

func (c *cluster) askLeader(ctx context.Context, method transport.Method, request, reply any) error {
	ctx, cancel := transport.WithStallTimeout(ctx, c.Clock, askTimeout)
	defer cancel()
	err := c.Leader(ctx, method, request, reply)
	if err != nil && ctx.Err() != nil {
		return errors.Join(task.ErrNoLeader, err)
	}
	return err
}

// retryWithoutLeader retries a call every second while no leader is reachable.
func (c *cluster) retryWithoutLeader(ctx context.Context, try func() error) error {
	for {
		if err := try(); !errors.Is(err, task.ErrNoLeader) || !c.pause(ctx, time.Second) {
			return err
		}
	}
}

// pause waits for d. It returns false if ctx has ended.
func (c *cluster) pause(ctx context.Context, d time.Duration) bool {
	return async.Sleep(ctx, c.Clock, d)
}

// needed asks the leader which of the given files the cluster still needs.
func (c *cluster) needed(ctx context.Context, sums []task.Sum, sure bool) (uses filestore.Uses, err error) {
	err = c.askUses(ctx, sums, sure, func(r *transport.NeededReply) {
		uses.Needed, uses.Spare = append(uses.Needed, r.Sums...), append(uses.Spare, r.Spare...)
	})
	return uses, err
}

// orphans asks the leader which of the given files no stored job has.
func (c *cluster) orphans(ctx context.Context, sums []task.Sum, sure bool) (filestore.Orphans, error) {
	var found filestore.Orphans
	for first := true; first || len(sums) > 0; first = false {
		some := sums[:min(len(sums), maxAsked)]
		sums = sums[len(some):]
		var reply transport.OrphansReply
		if err := c.askLeader(ctx, transport.MethodOrphans, &transport.OrphansRequest{Sums: some, Sure: sure}, &reply); err != nil {
			return filestore.Orphans{}, err
		}
		found.At = filestore.LedgerTime{Cluster: reply.Cluster, Generation: reply.Generation, Uptime: reply.Uptime}
		found.Sums = append(found.Sums, reply.Sums...)
	}
	return found, nil
}

// askUses asks the leader about some files at a time.
func (c *cluster) askUses(ctx context.Context, sums []task.Sum, sure bool, each func(*transport.NeededReply)) error {
	for some := range slices.Chunk(sums, maxAsked) {
		var reply transport.NeededReply
		if err := c.askLeader(ctx, transport.MethodNeeded, &transport.NeededRequest{Sums: some, Sure: sure}, &reply); err != nil {
			return err
		}
		each(&reply)
	}
	return nil
}

func (c *cluster) keepers(ctx context.Context, job task.JobID) ([]transport.Keeper, error) {
	var reply transport.KeepersReply
	err := c.askLeader(ctx, transport.MethodKeepers, &transport.KeepersRequest{Job: job}, &reply)
	return reply.Keepers, err
}

func isAway(keepers []transport.Keeper, id task.NodeID) bool {
	return slices.ContainsFunc(keepers, func(k transport.Keeper) bool { return k.ID == id && k.Away != "" })
}

func setOf[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, item := range list {
		set[item] = true
	}
	return set
}

// only returns the files for which keep returns true.
func only(files []task.File, keep func(task.File) bool) []task.File {
	return slices.DeleteFunc(slices.Clone(files), func(f task.File) bool { return !keep(f) })
}
