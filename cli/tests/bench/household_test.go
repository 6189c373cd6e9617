//go:build bench && linux

package bench

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// computer describes one machine of a household.
type computer struct {
	name     string
	slots    int
	slowness float64       // how many times as long its sleeping tasks take
	cores    float64       // its CPU quota; 0 for none
	period   time.Duration // in which the quota is counted; 0 for the kernel's default
	rate     string        // of its link in each direction, as tc writes it; "" for no limit
}

// household is a new cluster of unequal machines. The first has created it, and has the files.
type household struct{ *harness.Lab }

func newHousehold(t *testing.T, computers ...computer) household {
	needAll(t, "ip", "nft", "nsenter", "unshare", "tc")
	var groups []string // made before the lab, so that they are removed after its processes have ended
	for _, c := range computers {
		groups = append(groups, capCPU(t, c))
	}
	l, w := harness.LAN(t)
	for i, c := range computers {
		n := w.Host(c.name)
		// ip netns exec would hide the control groups, and so the quota, from the node.
		n.Wrap = []string{"nsenter", "--net=/run/netns/" + n.Space, "unshare", "--uts",
			"sh", "-ec", "hostname " + c.name + `; echo $$ >"$0"; exec "$@" --slots ` + strconv.Itoa(c.slots), groups[i]}
		if c.rate != "" {
			for device, space := range map[string]string{"eth0": n.Space, "v" + c.name: w.Space("lan")} {
				w.Must("tc", "-n", space, "qdisc", "add", "dev", device, "root", "tbf", "rate", c.rate, "burst", "64k", "latency", "100ms")
			}
		}
	}
	l.Start()
	return household{l}
}

// capCPU returns the file cgroup.procs of a new control group with the quota of a computer, or /dev/null if it has none.
func capCPU(t *testing.T, c computer) string {
	if c.cores == 0 {
		return os.DevNull
	}
	period := cmp.Or(c.period, 100*time.Millisecond).Microseconds()
	quota := c.cores * float64(period)
	parent := "/sys/fs/cgroup"
	type setting struct{ file, value string }
	settings := []setting{{"cpu.max", fmt.Sprintf("%.0f %d", quota, period)}}
	own, _ := os.ReadFile("/proc/self/cgroup") // without it, version 2 is tried
	for line := range strings.Lines(string(own)) {
		if fields := strings.SplitN(strings.TrimSpace(line), ":", 3); slices.Contains(strings.Split(fields[1], ","), "cpu") { // version 1
			parent = filepath.Join(parent, "cpu", fields[2])
			settings = []setting{{"cpu.cfs_period_us", fmt.Sprint(period)}, {"cpu.cfs_quota_us", fmt.Sprintf("%.0f", quota)}}
		}
	}
	group, err := os.MkdirTemp(parent, "lanjobs-bench-")
	if err == nil {
		t.Cleanup(func() { removeGroup(t, group) })
		for _, s := range settings {
			err = errors.Join(err, os.WriteFile(filepath.Join(group, s.file), []byte(s.value), 0))
		}
	}
	if err != nil {
		t.Fatalf("a CPU quota needs the controller cpu in %s: %v", parent, err)
	}
	return filepath.Join(group, "cgroup.procs")
}

// removeGroup removes a control group and those that a node has made in it, once their killed processes are gone.
func removeGroup(t *testing.T, group string) {
	entries, _ := os.ReadDir(group)
	for _, e := range entries {
		if e.IsDir() {
			removeGroup(t, filepath.Join(group, e.Name()))
		}
	}
	for end := time.Now().Add(harness.Patience); os.Remove(group) != nil; harness.Pause(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Errorf("cannot remove %s", group)
			return
		}
	}
}

// seconds returns how long a script takes on the first machine.
func (h household) seconds(script string) float64 {
	return speedLab(h).at(h.Nodes[0].Name, script).Seconds()
}

// shares says how many shards of a job each machine has finished, and how many have moved.
func (h household) shares(job string) string {
	done, moved := map[string]int{}, 0
	for _, a := range h.Attempts(h.Nodes[0], job) {
		switch a.State {
		case "succeeded":
			done[a.NodeName]++
		case "moved":
			moved++
		}
	}
	var words []string
	for _, n := range h.Nodes {
		words = append(words, fmt.Sprint(n.Name, " ", done[n.Name]))
	}
	return fmt.Sprintf("%s; %d moved", strings.Join(words, ", "), moved)
}
