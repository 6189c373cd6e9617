//go:build bench && linux

package bench

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"lanjobs/task"
)

// lists measures the most memory that nodes need for lists of 27 MB: the peak of the resident size, with the program's code and the mapped
// pages of raft.db.
func (b *bench) lists(page *pageRows) (figures []figure) {
	report := func(what, want string, n ...*benchNode) {
		peak := fmt.Sprintf("%d MB", slices.Max(task.Map(n, (*benchNode).peak))/1e6)
		page.add("most memory of "+what, "%s", peak)
		figures = append(figures, figure{what: "memory of " + what, reached: peak, want: want})
	}
	three := b.cluster(16, false)
	leader := three.leader()
	others := slices.DeleteFunc(slices.Clone(three.nodes), func(n *benchNode) bool { return n == leader })
	others[0].runList(0)
	report("the member that takes a list of 27 MB, cluster of three", "300 MB", others[0])
	report("the leader of that cluster", "300 MB", leader)
	report("its third member", "300 MB", others[1])
	three.stop()

	plain, limit := b.exe, "without a cap"
	if capped := b.capMemory(1e9); capped != "" {
		b.exe, limit = capped, "under a cap of 1 GB"
	}
	one := b.alone(16)
	defer one.stop()
	n := one.nodes[0]
	server := b.exe
	b.exe = plain // only the node is under the cap
	n.runList(0)
	report("a single node that runs a list of 27 MB", "300 MB", n)
	for i := range 4 {
		n.runList(i + 1)
	}
	report("that node after five such lists, "+limit, "1000 MB", n)
	n.Kill(syscall.SIGKILL)
	b.exe = server
	n.start()
	b.exe = plain
	b.until("five jobs", 2*time.Minute, func() bool { v, err := n.status(); return err == nil && len(v.Jobs) == 5 })
	report("its restart with these five", "1000 MB", n)
	return figures
}

// runList runs a list of 1,000,000 lines to its end, in 20 shards, nearly all at once. Each number gives another list.
func (n *benchNode) runList(number int) {
	var lines bytes.Buffer
	for i := range task.MaxShards {
		fmt.Fprintf(&lines, "item%d-%020d\n", number, i)
	}
	n.b.mustRun(exec.Command(n.b.exe, "run", "-q", "--data-dir", n.Dir, "--lines", n.b.write("list", lines.String()), "--size", "50000", "--", "true", "{+}"), "")
}

// peak returns the highest resident size that the node's process has had, in bytes.
func (n *benchNode) peak() uint64 {
	p, err := procfs.NewProc(n.PID())
	n.b.check(err)
	status, err := p.NewStatus()
	n.b.check(err)
	return status.VmHWM
}

// capMemory returns a script that runs the program in a control group with so much memory, or "" if this user cannot make one.
func (b *bench) capMemory(size int) string {
	parent, limit := "/sys/fs/cgroup", "memory.max"
	self, err := procfs.Self()
	b.check(err)
	groups, _ := self.Cgroups()
	for _, g := range groups {
		if slices.Contains(g.Controllers, "memory") { // version 1
			parent, limit = filepath.Join(parent, "memory", g.Path), "memory.limit_in_bytes"
		}
	}
	group := filepath.Join(parent, "lanjobs-bench-"+filepath.Base(b.dir))
	if os.Mkdir(group, 0o755) != nil {
		return ""
	}
	b.t.Cleanup(func() {
		b.until("the end of the guard", time.Minute, func() bool { return os.Remove(group) == nil })
	})
	if _, err := os.Stat(filepath.Join(group, limit)); err != nil {
		return ""
	}
	b.check(os.WriteFile(filepath.Join(group, limit), []byte(strconv.Itoa(size)), 0o644))
	return b.write("capped", fmt.Sprintf("#!/bin/sh\necho $$ >'%s/cgroup.procs' && exec '%s' \"$@\"\n", group, b.exe))
}
