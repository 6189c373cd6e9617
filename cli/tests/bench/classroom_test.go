//go:build bench && linux

package bench

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"lanjobs/cli/tests/harness"
)

const (
	// idleGrowth is how many times as much CPU time an idle machine may need in the large classroom as in the small one.
	idleGrowth = 1.5
	// A list has listRounds rounds of tasks that sleep for 3 s, on all slots.
	listRounds, classroomSlots = 4, 2
	listLimit                  = 30 * time.Second
)

// TestClassroom lets a small and a large classroom of machines join, rest, run a list, go without CPU time and lose the power. It needs root and
// an otherwise idle machine. LANJOBS_BENCH_MACHINES sets the two sizes.
func TestClassroom(t *testing.T) {
	needAll(t, "ip", "nft")
	var small, large int
	sizes := cmp.Or(os.Getenv("LANJOBS_BENCH_MACHINES"), "10,100")
	if _, err := fmt.Sscanf(sizes, "%d,%d", &small, &large); err != nil || small < 2 || large < small || large > 250 {
		t.Fatalf("MACHINES=%s: give the sizes of a small and a large classroom, from 2 to 250, such as 10,100", sizes)
	}
	needNeighbours(t, large)
	exe := newBench(t).exe
	classrooms := []*classroom{{size: small}, {size: large}}
	for _, c := range classrooms {
		t.Run(strconv.Itoa(c.size), func(t *testing.T) { c.play(t, exe) })
	}
	printClassrooms(classrooms[0], classrooms[1])
	if !t.Failed() && float64(classrooms[1].idle) > idleGrowth*float64(classrooms[0].idle) {
		t.Errorf("an idle machine needs %s of CPU time in 10 s at %d machines, and %s at %d", classrooms[1].idle, large, classrooms[0].idle, small)
	}
}

// needNeighbours checks the size of the ARP table, which all network namespaces share. Linux drops packets when it is full.
func needNeighbours(t *testing.T, machines int) {
	text, _ := os.ReadFile("/proc/sys/net/ipv4/neigh/default/gc_thresh3") // it is missing in a container
	want := 2 * machines * machines
	if limit, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && limit < want {
		t.Fatalf("the ARP table has room for %d entries, too few for %d machines. Run: sysctl net.ipv4.neigh.default.gc_thresh2=%d net.ipv4.neigh.default.gc_thresh3=%[3]d",
			limit, machines, want)
	}
}

// classroom has machines in network namespaces, and what was measured so far.
type classroom struct {
	*harness.Lab
	lan  *harness.Network
	size int

	rows []classroomRow
	idle time.Duration // the CPU time of one machine in 10 s
}

type classroomRow struct{ what, measured string }

func (c *classroom) note(what, format string, values ...any) {
	c.rows = append(c.rows, classroomRow{what, fmt.Sprintf(format, values...)})
}

// printClassrooms prints the rows side by side. A classroom that has failed lacks the last ones.
func printClassrooms(small, large *classroom) {
	fmt.Printf("\nA classroom, on %s:\n", machine())
	printHead("what", fmt.Sprint(small.size, " machines"), fmt.Sprint(large.size, " machines"))
	for i := range max(len(small.rows), len(large.rows)) {
		what, cells := "", []string{"failed", "failed"}
		for column, c := range []*classroom{small, large} {
			if i < len(c.rows) {
				what, cells[column] = c.rows[i].what, c.rows[i].measured
			}
		}
		fmt.Printf("| %s | %s |\n", what, strings.Join(cells, " | "))
	}
}

func (c *classroom) play(t *testing.T, exe string) {
	c.Lab, c.lan = harness.LAN(t)
	c.Exe = exe
	for i := range c.size {
		c.lan.Host(fmt.Sprintf("pc%03d", i+1)).Flags = []string{"--slots", strconv.Itoa(classroomSlots)}
	}
	c.joinAll()
	c.rest()
	c.runList("a list of 8 tasks for each machine (ideal: 12 s)")
	c.starve()
	c.blackout()
	c.runList("the same list after the blackout")
}

// start starts a node with a command, and waits until it has registered.
func (c *classroom) start(n *harness.Member, command ...string) {
	n.Spawn(slices.Concat(command, []string{"--foreground", "--node-name", n.Name, "--listen", n.Listen}, n.Flags)...)
	c.WaitFor(time.Minute, n.Name+" has registered", func() bool { return n.Logged("registered") })
}

// joinAll founds the cluster and lets the others join one by one. The classroom must be quiet after each ten. It measures the last of these groups.
func (c *classroom) joinAll() {
	const group = 10
	first, token := c.Nodes[0], filepath.Join(c.Dir, "token")
	c.start(first, "init", "--name", "classroom")
	if err := os.WriteFile(token, []byte(c.Must(first, "token", "create", "-q", "--uses", strconv.Itoa(c.size))), 0o600); err != nil {
		c.T.Fatal(err)
	}
	var took, used time.Duration
	var dials int
	for joined := 1; joined < c.size; {
		next := c.Nodes[joined:min(joined-joined%group+group, c.size)]
		began, usedBefore, dialsBefore := time.Now(), c.cpuTime(), c.dials()
		for _, n := range next {
			c.start(n, "join", first.Peer, "--token-file", token)
		}
		joined += len(next)
		took = time.Since(began) / time.Duration(len(next))
		c.untilQuiet(40*time.Second, fmt.Sprint("with ", joined, " machines"))
		used, dials = (c.cpuTime()-usedBefore)/time.Duration(len(next)), (c.dials()-dialsBefore)/len(next)
	}
	c.note("time for one of the last joins", "%.1f s", took.Seconds())
	c.note("CPU time of the whole classroom for it", "%s", ms(used))
	c.note("new connections in the whole classroom for it", "%d", dials)
}

func (c *classroom) rest() {
	time.Sleep(20 * time.Second)
	before := c.cpuTime()
	time.Sleep(30 * time.Second)
	c.idle = (c.cpuTime() - before) / time.Duration(3*c.size)
	c.note("CPU time of an idle machine in 10 s", "%.1f ms", c.idle.Seconds()*1000)
	c.note("open connections on the first machine", "%d", c.tcp(c.Nodes[0]).open)
	c.note("open connections on the last machine", "%d", c.tcp(c.Nodes[c.size-1]).open)
}

func (c *classroom) runList(what string) {
	tasks, began := c.size*classroomSlots*listRounds, time.Now()
	var lines strings.Builder
	for i := range tasks {
		fmt.Fprintln(&lines, i)
	}
	out, diag, code := c.CLI(c.Nodes[c.size-1], lines.String(), "run", "--anywhere", "--lines", "-", "-k", "--", "sh", "-c", "sleep 3; printenv LANJOBS_NODE", "sh", "{}")
	took, names := time.Since(began), strings.Fields(out)
	machines := len(slices.Compact(slices.Sorted(slices.Values(names))))
	c.note(what, "%.0f s on %d machines", took.Seconds(), machines)
	if code != 0 || len(names) != tasks {
		c.T.Fatalf("%s: exit code %d, and %d of %d lines\n%s", what, code, len(names), tasks, diag)
	}
	if machines < c.size-1 || took > listLimit {
		c.T.Errorf("%s: it took %s on %d machines", what, took, machines)
	}
}

// starve stops all processes five times for 4 s.
func (c *classroom) starve() {
	pids, before := c.pids(), c.dials()
	for range 5 {
		c.Signal(syscall.SIGSTOP, pids...)
		time.Sleep(4 * time.Second)
		c.Signal(syscall.SIGCONT, pids...)
		time.Sleep(200 * time.Millisecond)
	}
	c.untilQuiet(time.Minute, "after 20 s without CPU time")
	c.note("new connections of each machine after 20 s without CPU time", "%d", (c.dials()-before)/c.size)
}

func (c *classroom) blackout() {
	before, pids := c.dials(), c.pids()
	c.Signal(syscall.SIGSTOP, pids...) // no machine may see the others go
	c.Signal(syscall.SIGKILL, pids...)
	for _, n := range c.Nodes {
		n.Wait()
	}
	began := time.Now()
	for _, n := range c.Nodes {
		n.Restart()
	}
	c.untilQuiet(2*time.Minute, "after a blackout")
	c.note("time until the classroom is quiet after a blackout", "%.0f s", time.Since(began).Seconds())
	c.note("CPU time of each machine until then", "%s", ms(c.cpuTime()/time.Duration(c.size)))
	c.note("new connections of each machine until then", "%d", (c.dials()-before)/c.size)
}

// untilQuiet waits for 5 s in which the classroom opens fewer connections than it has machines.
func (c *classroom) untilQuiet(limit time.Duration, when string) {
	for began := time.Now(); ; {
		before := c.dials()
		time.Sleep(5 * time.Second)
		dials := c.dials() - before
		if dials < c.size {
			return
		}
		if time.Since(began) >= limit {
			c.T.Fatalf("%s: still %d new connections a second after %s", when, dials/5, limit)
		}
	}
}

// pids returns the processes of all nodes, with their guards.
func (c *classroom) pids() (pids []int) {
	for _, p := range c.Processes("") {
		pids = append(pids, p.PID)
	}
	return pids
}

func (c *classroom) cpuTime() (used time.Duration) {
	for _, pid := range c.pids() {
		used += cpuTime(pid)
	}
	return used
}

// dials returns how many connections all machines have begun to open since they were made.
func (c *classroom) dials() (count int) {
	for _, n := range c.Nodes {
		count += c.tcp(n).dials
	}
	return count
}

type tcpCounts struct{ dials, open int }

// tcp reads the counters of a machine's network namespace. They are zero before its node has started.
func (c *classroom) tcp(n *harness.Member) tcpCounts {
	if n.PID() == 0 {
		return tcpCounts{}
	}
	c.WaitFor(time.Minute, n.Name+" runs in its own network", func() bool { // ip enters the namespace, and then becomes the node
		exe, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", n.PID()))
		return filepath.Base(exe) == filepath.Base(c.Exe)
	})
	node, err := procfs.NewProc(n.PID())
	if err != nil {
		c.T.Fatal(err)
	}
	counts, err := node.Snmp()
	if err != nil {
		c.T.Fatal(err)
	}
	return tcpCounts{int(*counts.ActiveOpens), int(*counts.CurrEstab)}
}
