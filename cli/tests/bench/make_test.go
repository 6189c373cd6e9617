//go:build bench && linux

package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	makeSteps  = 200
	makeRounds = 3
)

// builder is one way to run the steps, and the times of its rounds.
type builder struct {
	name  string
	line  string // for sh; it writes one file for each step
	times []time.Duration
}

// TestMake prints the table of `make bench-make`. The builders take turns. It fails for a missing file, or if the steps push an earlier job
// out of the history, but never because of a time.
func TestMake(t *testing.T) {
	needAll(t, "make")
	b := newBench(t)
	cluster := b.alone(8)
	node := cluster.nodes[0]
	t.Setenv("LANJOBS_DATA_DIR", node.Dir)
	t.Setenv("LANJOBS", b.exe)
	t.Setenv("STEPS", strconv.Itoa(makeSteps))
	t.Setenv("MAKEFLAGS", "") // the make that has started this test would pass on its own
	b.write("Makefile", "all: $(addsuffix .made,$(shell seq $(STEPS)))\n%.made:\n\t$(RUN) touch $@\n")
	earlier := b.run("run", "--detach", "--name", "earlier", "--workdir=", "--", "true")
	b.run("wait", earlier)
	if stored, err := strconv.Atoi(os.Getenv("LANJOBS_BENCH_STORED")); err == nil {
		b.manyJobs(cluster, stored)
	}

	builders := []*builder{
		{name: "`make -j8`", line: `make -s -j8`},
		{name: "the same with `run --attach --here`", line: `make -s -j8 RUN="'$LANJOBS' run --attach --here --"`},
		{name: "one list, `run --here --lines -`", line: `seq "$STEPS" | "$LANJOBS" run -q --here --lines - -- touch {}.made`},
	}
	for range makeRounds {
		for _, tool := range builders {
			start := time.Now()
			b.mustRun(exec.Command("sh", "-c", tool.line), "")
			tool.times = append(tool.times, time.Since(start))
			b.removeMadeFiles()
		}
	}

	fmt.Printf("`make bench-make` on %s:\n", machine())
	printHead(fmt.Sprint(makeSteps, " steps"), "time", "for each step")
	for _, tool := range builders {
		took := median(tool.times)
		fmt.Printf("| %s | %.2f s | %.1f ms |\n", tool.name, took.Seconds(), 1000*took.Seconds()/makeSteps)
	}
	if !strings.Contains(b.run("show", earlier), "earlier") {
		t.Errorf("the steps have pushed the job %s out of the history", earlier)
	}
}

// removeMadeFiles fails the test unless each step has written its file.
func (b *bench) removeMadeFiles() {
	for step := 1; step <= makeSteps; step++ {
		b.check(os.Remove(filepath.Join(b.dir, fmt.Sprint(step, ".made"))))
	}
}
