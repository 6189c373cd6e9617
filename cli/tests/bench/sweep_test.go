//go:build bench && linux

package bench

import (
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"
)

const (
	sweepRounds = 3
	sweepLimit  = 80 * time.Second // after which no further round begins
	rowsPerCore = 6
)

// sweepScript is one row: a ridge regression by many small products. It prints its row, and how many threads it has started.
const sweepScript = `import os, sys
import numpy as np
row = int(sys.argv[1])
x = np.random.default_rng(row).standard_normal((600, 300))
for step in range(1, 41):
    np.linalg.solve(x.T @ x + step * np.eye(300), x.T)
print(row, len(os.listdir("/proc/self/task")))
`

// sweeper is one way to run the sweep, and what was measured of it.
type sweeper struct {
	name    string
	command []string // without the command of a row
	threads int      // of one row

	walls, cpus []time.Duration
}

// TestSweep prints the table of `make bench-sweep`. The tools take turns. It fails for wrong output, but never because of a time.
func TestSweep(t *testing.T) {
	needAll(t, "parallel")
	if exec.Command(debianPython, "-c", "import numpy").Run() != nil {
		t.Fatal("numpy is missing. On Debian: sudo apt-get install python3-numpy libopenblas0-pthread")
	}
	for _, name := range []string{"OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS"} {
		t.Setenv(name, "") // GNU parallel would pass it on
	}
	if !isolated(t) {
		return
	}
	b, cores := newBench(t), runtime.NumCPU()
	b.write("fit.py", sweepScript)
	run := []string{b.exe, "run", "--data-dir", b.alone(cores).nodes[0].Dir, "-k", "--lines", "-"}
	parallel := []string{"parallel", "--will-cite", "-k", "-j", strconv.Itoa(cores)}
	sweepers := []*sweeper{
		{name: "GNU parallel", command: parallel},
		{name: "GNU parallel with `OMP_NUM_THREADS=1`", command: slices.Concat([]string{"env", "OMP_NUM_THREADS=1"}, parallel)},
		{name: "`lanjobs run`", command: slices.Concat(run, []string{"--"})},
		{name: "`lanjobs run --set resources.cpu=1`", command: slices.Concat(run, []string{"--set", "resources.cpu=1", "--"})},
	}
	rows := rowsPerCore * cores
	begin := time.Now()
	for range sweepRounds {
		for _, s := range sweepers {
			b.sweep(s, rows)
		}
		if time.Since(begin) > sweepLimit {
			break
		}
	}
	fmt.Printf("`make bench-sweep` on %s, with the median of %d rounds:\n", machine(), len(sweepers[0].walls))
	printHead(fmt.Sprintf("%d rows, %d at a time", rows, cores), "threads of a row", "time", "CPU time")
	for _, s := range sweepers {
		fmt.Printf("| %s | %d | %.1f s | %.1f s |\n", s.name, s.threads, median(s.walls).Seconds(), median(s.cpus).Seconds())
	}
}

// sweep runs and times all rows once.
func (b *bench) sweep(s *sweeper, rows int) {
	words := slices.Concat(s.command, []string{debianPython, "fit.py", "{}"})
	busy, begin := b.busyTime(), time.Now()
	output := b.mustRun(exec.Command(words[0], words[1:]...), numbers(rows))
	s.walls = append(s.walls, time.Since(begin))
	s.cpus = append(s.cpus, b.busyTime()-busy)

	lines := strings.NewReader(output)
	for want := range rows {
		var row int
		if _, err := fmt.Fscanln(lines, &row, &s.threads); err != nil || row != want {
			b.t.Fatalf("%s has no answer for row %d:\n%s", s.name, want, output)
		}
	}
}

// busyTime returns the CPU time that the whole machine has used, because the tasks of a node are no children of the command.
func (b *bench) busyTime() time.Duration {
	fs, err := procfs.NewDefaultFS()
	b.check(err)
	stat, err := fs.Stat()
	b.check(err)
	cpu := stat.CPUTotal
	return time.Duration((cpu.User + cpu.Nice + cpu.System) * float64(time.Second))
}
