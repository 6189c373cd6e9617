package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/follow"
	"lanjobs/cli/reach"
	"lanjobs/cli/travel"
	"lanjobs/task"
	"lanjobs/transport"
)

// insideDirs limits how many jobs may run in processes of their own at the same time.
const insideDirs = 64

// Timeouts for a node embedded in this process: until it is ready, and until a cancelled job has ended.
const (
	insideReady = 15 * time.Second
	insideGrace = 5 * time.Minute // longer than any sensible stop_grace; a second Ctrl-C ends the wait
)

// runInside runs a job in this process, on a node that is its own cluster and opens no port.
func runInside(ctx context.Context, c *command.Call, spec *task.Spec) error {
	dir, unlock, err := insideDir(c)
	if err != nil {
		return err
	}
	defer unlock()
	cfg := c.Host.Nodes.Config()
	cfg.DataDir, cfg.Embedded, cfg.Version, cfg.Exe, cfg.Clock = dir, true, c.Host.Version, c.Host.Exe, c.Clock
	// The node is not to end with ctx: on Ctrl-C it is still needed, to stop the job.
	always := context.WithoutCancel(ctx)
	n, err := c.Host.Nodes.Open(always, cfg)
	if err != nil {
		return err
	}
	nodeCtx, stop := context.WithCancel(always)
	jobCtx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		fault := n.Run(nodeCtx)
		// If the node fails, the job ends with it.
		fail(fmt.Errorf("the node in this process ended: %w", cmp.Or(fault, errEndedItself)))
	}()
	defer func() { stop(); <-ended }()
	defer c.Host.StopAtOnce(n)()
	return runOn(jobCtx, c, &reach.Client{Conn: transport.HandlerConn{Handler: n.API()}, Clock: c.Clock}, spec)
}

var errEndedItself = errors.New("without saying why")

// insideDir returns a data folder that no other run uses: <data-dir>-run, <data-dir>-run-2 and so on.
func insideDir(c *command.Call) (dir string, unlock func(), err error) {
	base, err := filepath.Abs(c.Reach.DataDir())
	if err != nil {
		return "", nil, err
	}
	for i := 1; i <= insideDirs; i++ {
		dir = base + "-run"
		if i > 1 {
			dir += "-" + strconv.Itoa(i)
		}
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return "", nil, err
		}
		unlock, free, err := c.Host.Lock(filepath.Join(dir, "run.lock"))
		if err != nil {
			return "", nil, fmt.Errorf("lock %s: %w", dir, err)
		}
		if free {
			return dir, unlock, nil
		}
	}
	return "", nil, &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("%d jobs run in processes of their own already.", insideDirs),
		Hint: "Hand it to a node instead: lanjobs submit"}
}

func runOn(ctx context.Context, c *command.Call, cl *reach.Client, spec *task.Spec) error {
	if err := untilReady(ctx, cl); err != nil {
		return err
	}
	if err := cancelLeftovers(ctx, c, cl); err != nil {
		return err
	}
	if err := travel.Send(ctx, c, cl, spec, false); err != nil {
		return err
	}
	reply, err := submitSpec(ctx, cl, spec, false)
	if err != nil {
		return err
	}
	if reply.Note != "" {
		c.Screen.Say("lanjobs: %s.", reply.Note)
	}
	jobs, err := followOutput(ctx, c, cl, reply.ID, spec, true)
	switch {
	case err == nil:
		reportDuration(c, jobs)
		return outcome(c, jobs, false)
	case ctx.Err() == nil:
		return err
	}
	stopJob(ctx, c, cl, reply.ID)
	if context.Cause(ctx) == exit.ErrInterrupted {
		return &exit.Error{Code: exit.Interrupted, Detail: fmt.Sprintf("%s was stopped.", reply.Name), Cause: exit.ErrInterrupted}
	}
	if context.Cause(ctx) == exit.ErrTimedOut {
		return &exit.Error{Code: exit.TimedOut, Detail: fmt.Sprintf("%s passed (--timeout); %s was stopped.", c.Opt.Timeout, reply.Name), Cause: exit.ErrTimedOut}
	}
	return context.Cause(ctx)
}

// untilReady waits until the node leads itself and its machine is ready. Before that, it would report that no machine can run the job.
func untilReady(ctx context.Context, cl *reach.Client) error {
	late := task.NewProblem(task.ErrNoLeader, "the node in this process was not ready within "+insideReady.String(), "")
	return reach.Poll(ctx, cl.Clock, 10*time.Millisecond, insideReady, late, func() (bool, error) {
		v := &task.ClusterView{}
		err := cl.Try(ctx, reach.Request{Method: "GET", Path: "/v1/status"}, v)
		if exit.Code(err) == exit.Unreachable {
			return false, nil
		}
		return v.Leader != "" && reach.Self(v).State == "ready", err
	})
}

// cancelLeftovers cancels jobs of an earlier run that was killed.
func cancelLeftovers(ctx context.Context, c *command.Call, cl *reach.Client) error {
	left, err := reach.Gather(ctx, cl, "/v1/jobs", nil, func(j task.JobView) bool { return !j.State.Final() })
	if err != nil {
		return err
	}
	q := stopQuery("left by an earlier lanjobs run")
	for _, j := range left.Items {
		c.Screen.Say("lanjobs: %s %s, left by an earlier run, is stopped.", j.Name, j.ID)
		if err := cl.Delete(ctx, theJobs.PathOf(string(j.ID)), q, nil); err != nil {
			return err
		}
	}
	return nil
}

func stopJob(ctx context.Context, c *command.Call, cl *reach.Client, id task.JobID) {
	c.Screen.Say("Stopping … (Ctrl-C again kills)")
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), insideGrace)
	defer cancel()
	defer context.AfterFunc(c.Host.Again, cancel)()
	if cl.Delete(ctx, theJobs.PathOf(string(id)), stopQuery("Ctrl-C"), nil) != nil {
		return
	}
	_, _ = follow.Follow(ctx, c.Clock, cl, []task.JobID{id}, reach.Cursor{})
}

func stopQuery(reason string) url.Values { return url.Values{"reason": {reason}} }
