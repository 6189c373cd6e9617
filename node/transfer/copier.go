package transfer

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/node/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

// copyPatience is how long a second copy is tried again on machines that fail, although the leader says that they are there. The leader
// needs a minute to notice that a machine is off.
const copyPatience = 90 * time.Second

// copier sees to it that needed files are on two machines.
type copier struct {
	*cluster
	store   *filestore.Store
	fetcher *fetcher
	single  atomic.Bool // some file may have only one copy
}

// copy has another machine store files, and returns that machine. If none does, problem says why; it is "" if the cluster has no other.
func (c *copier) copy(ctx context.Context, job task.JobID, files []task.File) (keeper task.NodeID, problem string, err error) {
	defer func() {
		if keeper == "" {
			c.single.Store(true)
		}
	}()
	for giveUp := time.Duration(0); ; {
		keepers, err := c.keepers(ctx, job)
		if err != nil {
			return "", "", err
		}
		hope := false
		for _, k := range keepers {
			if k.Removed {
				continue
			}
			if k.Away != "" {
				problem = cmp.Or(problem, "no other machine is awake")
				continue
			}
			err := c.askToKeep(ctx, k.ID, files)
			if err == nil {
				return k.ID, "", nil
			}
			problem, hope = k.Name+" cannot take a copy: "+err.Error(), hope || !errors.Is(err, task.ErrTooLarge)
		}
		giveUp = cmp.Or(giveUp, c.Clock.Awake()+copyPatience)
		if !hope || c.Clock.Awake() >= giveUp || !c.pause(ctx, time.Second) {
			return "", problem, context.Cause(ctx)
		}
	}
}

// askToKeep waits until a machine has files, however long that takes. It gives up when the leader says that the machine is away: one whose
// disk hangs would never answer.
func (c *copier) askToKeep(ctx context.Context, id task.NodeID, files []task.File) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		for c.pause(ctx, patience) {
			keepers, _ := c.keepers(ctx, "") // without a leader the copy goes on
			if isAway(keepers, id) {
				cancel()
			}
		}
	})
	return c.Caller.Call(ctx, id, transport.MethodKeep, &transport.FilesBody{Files: files}, &transport.Ack{})
}

// keep answers MethodKeep.
func (c *copier) keep(ctx context.Context, _ task.NodeID, q *transport.FilesBody) (*transport.Ack, error) {
	sums := task.Sums(q.Files)
	defer c.store.Pin(sums...)()
	if err := c.fetcher.fetch(ctx, q.Files, &meter{}); err != nil {
		return nil, err
	}
	c.store.Promise(sums...)
	return &transport.Ack{}, c.store.Sync()
}

// onlyHere returns the needed files that no other machine says it has. A machine that sleeps may have one too, but nobody knows whether that
// machine comes back.
func (c *copier) onlyHere(ctx context.Context) (single []task.File, err error) {
	if len(c.Others()) == 0 {
		return nil, nil
	}
	for files := range slices.Chunk(c.store.List(), maxAsked) {
		sums, err := c.needed(ctx, task.Sums(files), false)
		if err != nil {
			return nil, err
		}
		if len(sums) > 0 {
			needed, found := setOf(sums), c.survey(ctx, c.Others(), transport.HaveRequest{Sums: sums}, nil)
			single = append(single, only(files, func(f task.File) bool { return needed[f.Sum] && len(found.of(f.Sum)) == 0 && c.store.Has(ctx, f.Sum) })...)
		}
	}
	return single, nil
}

// repair has a second copy made of each file that is only here.
func (c *copier) repair(ctx context.Context) error {
	files, err := c.onlyHere(ctx)
	for some := range batches(files) { // one film for which nobody has room must not hold up the others
		if _, _, err := c.copy(ctx, "", some); err != nil {
			return err
		}
	}
	return err
}
