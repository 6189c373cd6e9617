package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/system"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/format/legacy"
	"lanjobs/transport"
)

// maxEmbeddedNodes limits how many lanjobs run commands may run an embedded node at the same time.
const maxEmbeddedNodes = 64

// embeddedReadyTimeout is how long a node in this process may take to become ready.
const embeddedReadyTimeout = 15 * time.Second

// withNode connects c.API to a node and calls work. With --local, or if no node is running, it starts an embedded node in this process. It
// does not fall back to one for a named cluster or a scheduled run, but returns the error.
func (e *Executor) withNode(ctx context.Context, work func(context.Context) error) error {
	c := e.call
	if catch := c.Host.CatchBrokenPipes; catch != nil { // so that this command can stop its job, or say that it keeps running
		defer catch()()
	}
	if !e.request.Place.Local {
		switch _, err := c.RecentStatus(ctx); {
		case err == nil:
			e.showUrgentAlerts(ctx)
			return work(ctx)
		case !errors.Is(err, transport.ErrNoNode):
			return err
		case c.Reach.Cluster != "", e.launcher != nil:
			return err // never run a job locally that was meant for a cluster
		}
		if inUse, _ := client.InUse(c.Reach.DataDir()); inUse {
			c.Report.Note("lanjobs: this job runs in this process, because the node of this machine does not answer. It is probably starting or stopping.")
		} else if other := c.Reach.OtherNode(); other != nil {
			c.Report.Note("lanjobs: %v This job runs in this process.", other)
		} else if _, exists := client.NodeIn(c.Reach.DataDir()); exists {
			start := report.Typing(report.StartOwnNode, c.Reach.WithDataDir("lanjobs restart"))
			c.Report.Note("lanjobs: this job runs in this process, because the node of this machine does not run. %s", start)
		}
	}
	return e.runEmbedded(ctx, work)
}

// runEmbedded calls work with a node in this process, which is its own cluster and opens no port. It points c.API at that node, sets
// e.embedded, and first cancels the jobs that a killed run has left. The node stops when work returns.
func (e *Executor) runEmbedded(ctx context.Context, work func(context.Context) error) error {
	c := e.call
	dir, unlock, err := lockEmbeddedDir(c)
	if err != nil {
		return err
	}
	defer unlock()
	cfg := c.Host.Config()
	cfg.DataDir, cfg.Embedded = dir, true
	cfg.TasksEndWithNode = e.request.EndsWithCaller()
	if errors.Is(local.CheckIdentity(cfg), legacy.ErrFolder) {
		if err := c.Host.Nodes.SetAside(cfg); err != nil {
			return err
		}
		c.Report.Note("lanjobs: the jobs of an earlier lanjobs run (version %s) cannot be read, and were moved aside in %s.", legacy.Version, dir)
	}
	// The node must outlive ctx, because it has to stop the job after Ctrl-C.
	always := context.WithoutCancel(ctx)
	n, err := c.Host.Nodes.Open(always, cfg)
	if err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer client.Background(always, func(ctx context.Context) {
		// If the node fails, the job ends with it.
		fail(fmt.Errorf("the node in this process ended: %w", cmp.Or(n.Run(ctx), errors.New("reason unknown"))))
	})()
	defer c.Host.StopAtOnce(n)()
	c.API = &client.Client{Conn: transport.HandlerConn{Handler: n.API()}, Clock: c.Clock}
	if err := awaitReady(ctx, c); err != nil {
		return err
	}
	if err := cancelLeftovers(ctx, c, e.request.StartsOnce()); err != nil {
		return err
	}
	e.embedded = true
	return work(ctx)
}

// lockEmbeddedDir locks and returns a data folder for an embedded node: the first of <data-dir>-run, <data-dir>-run-2 and so on that is
// not in use and holds no unrelated files.
func lockEmbeddedDir(c *command.Call) (dir string, unlock func(), err error) {
	base, err := filepath.Abs(c.Reach.DataDir())
	if err != nil {
		return "", nil, err
	}
	for i := 1; i <= maxEmbeddedNodes; i++ {
		dir = base + "-run"
		if i > 1 {
			dir += "-" + strconv.Itoa(i)
		}
		if local.CheckFolder(dir) != nil { // the user has not chosen this name, so take the next one
			continue
		}
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return "", nil, err
		}
		unlock, free, err := system.LockFile(filepath.Join(dir, "run.lock"))
		if err != nil {
			return "", nil, fmt.Errorf("lock %s: %w", dir, err)
		}
		if free {
			return dir, unlock, nil
		}
	}
	return "", nil, &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("%d other lanjobs run commands are already running without a node, which is the limit.", maxEmbeddedNodes)}
}

// awaitReady waits until the embedded node is the leader and can run tasks. Before that, it would report that no machine can run the job.
func awaitReady(ctx context.Context, c *command.Call) error {
	late := task.NewProblem(task.ErrNoLeader, "the node in this process was not ready within "+embeddedReadyTimeout.String(), "")
	return client.Poll(ctx, c.API.Clock, 10*time.Millisecond, embeddedReadyTimeout, late, func() (bool, error) {
		v, err := c.API.Try(ctx, apitype.GetStatus)
		if exit.Code(err) == exit.Unreachable {
			return false, nil
		}
		return v.Leader != "" && client.Self(v).State == apitype.NodeReady, err
	})
}
