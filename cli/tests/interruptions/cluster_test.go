//go:build e2e && linux

package interruptions

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/power/logindtest"
)

// cluster has three computers that work and vote, and the user's laptop, which does neither until the interruption is over. So none hits
// the user's command. All four have the lab's folder as their home, as on a share.
type cluster struct {
	*harness.Lab
	ctx       context.Context // ends at Ctrl-C
	computers map[string]*computer
	laptop    *harness.Member
	network   *harness.Network
}

// computer can also announce its sleep.
type computer struct {
	*harness.Computer
	logind *logindtest.Bus
}

func newCluster(ctx context.Context, t *testing.T, program string) *cluster {
	l, w := harness.LANFor(t, program)
	c := &cluster{Lab: l, ctx: ctx, network: w, computers: map[string]*computer{}}
	home := []string{"HOME=" + l.Dir, "PATH=" + filepath.Join(l.Dir, "bin") + ":" + os.Getenv("PATH")}
	for _, name := range []string{"mini", "nas", "pc"} {
		logind := newLogind(l, name) // first, so that it is closed after the node has ended
		m := &computer{Computer: w.Computer(name), logind: logind}
		m.Env = append(slices.Clone(home), "DBUS_SYSTEM_BUS_ADDRESS="+logind.Address())
		m.Boot(time.Hour)
		c.computers[name] = m
	}
	c.laptop = w.Host("laptop")
	c.laptop.Wrap = slices.Concat(c.laptop.Wrap, []string{"env"}, home)
	c.found()
	l.Must(c.laptop, "node", "drain", "--self")
	return c
}

// found starts the nodes and forms a cluster in which the laptop does not vote. It starts no process to ask for the status, which saves
// most of the CPU time.
func (c *cluster) found() {
	first := c.Nodes[0]
	first.Spawn("init", "--foreground", "--name", "home", "--node-name", first.Name, "--listen", first.Listen)
	c.await("the founder leads", func() bool { return read[apitype.ClusterView](c, first, "status").Health == apitype.Healthy })
	token := c.Must(first, "token", "create", "-q", "--uses", "3")
	for _, n := range c.Others(first) {
		join := []string{"join", first.Peer, "--foreground", "--token", token, "--node-name", n.Name, "--listen", n.Listen}
		if n == c.laptop {
			join = append(join, "--worker")
		}
		n.Spawn(join...)
	}
	c.await("all have joined, and three vote", func() bool {
		status := c.status()
		return status.Voters == len(c.computers) && c.Ready(&status) == len(c.Nodes)
	})
}

func newLogind(l *harness.Lab, name string) *logindtest.Bus {
	dir := filepath.Join(l.Dir, name+".bus")
	if err := os.Mkdir(dir, 0o700); err != nil {
		l.T.Fatal(err)
	}
	bus, err := logindtest.New(dir)
	if err != nil {
		l.T.Fatal(err)
	}
	l.T.Cleanup(bus.Close)
	bus.SetDelay(time.Minute) // a slow machine needs more than the usual 5 s
	return bus
}

// delaysSleep reports whether the node asks the system to wait for it before a sleep.
func (m *computer) delaysSleep() bool {
	locks, _ := m.logind.Locks()
	return slices.ContainsFunc(locks, func(l logindtest.Lock) bool { return l.Mode == "delay" && l.What == "sleep" })
}

// patience is longer than the harness's, because several clusters share the CPUs, and tasks have a low priority.
const patience = 10 * time.Minute

// await waits until cond is true. It fails the test after patience, and skips it at Ctrl-C.
func (c *cluster) await(what string, cond func() bool) {
	c.T.Helper()
	c.WaitFor(patience, what, func() bool {
		if c.ctx.Err() != nil {
			c.T.SkipNow()
		}
		return cond()
	})
}

// fetch returns a node's answer to a GET request. It waits while the cluster has no leader.
func (c *cluster) fetch(n *harness.Member, path string) (body []byte) {
	c.T.Helper()
	c.await(n.Name+" answers GET "+path, func() bool {
		var status int
		status, body = n.Send(c.ctx, harness.Request{Method: "GET", Path: path}, 10*time.Second)
		return status == http.StatusOK
	})
	return body
}

// read returns a node's decoded JSON answer to a GET request. It waits while the cluster has no leader.
func read[T any](c *cluster, n *harness.Member, path string) (answer T) {
	c.T.Helper()
	n.Check(json.Unmarshal(c.fetch(n, path), &answer))
	return answer
}

func (c *cluster) status() apitype.ClusterView {
	return read[apitype.ClusterView](c, c.laptop, "status")
}

// awaitComputers waits until each computer answers, and is ready.
func (c *cluster) awaitComputers() {
	for name, m := range c.computers {
		c.await(name+" is ready", func() bool {
			nodes := read[apitype.ClusterView](c, m.Member, "status").Nodes
			return slices.ContainsFunc(nodes, func(v apitype.NodeView) bool { return v.Name == name && v.State == "ready" })
		})
	}
}

// job returns the cluster's only job.
func (c *cluster) job() apitype.JobView {
	c.T.Helper()
	jobs := read[apitype.JobList](c, c.laptop, "jobs").Items
	if len(jobs) != 1 {
		c.T.Fatalf("the cluster has %d jobs instead of one", len(jobs))
	}
	return read[apitype.JobView](c, c.laptop, "jobs/"+string(jobs[0].ID))
}

// shards returns the shards of the job, with their attempts.
func (c *cluster) shards(job apitype.JobView) []apitype.ShardView {
	return read[apitype.List[apitype.ShardView]](c, c.laptop, "jobs/"+string(job.ID)+"/shards?attempts=1").Items
}

func (c *cluster) attempts(job apitype.JobView) (all []apitype.AttemptView) {
	for _, shard := range c.shards(job) {
		all = append(all, shard.History...)
	}
	return all
}
