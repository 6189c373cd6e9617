//go:build bench

package cli_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	compareSlots    = 2
	compareCommands = 1500
	compareRounds   = 3
	startRounds     = 11
	idleTime        = 10 * time.Second
)

// TestCompare prints the tables of `make compare`: lanjobs beside other ways to run many short commands. The tools take turns, so that a
// change in the machine's speed hits all alike. It fails if a tool has not done its work, never because of a number.
func TestCompare(t *testing.T) {
	requireRivals(t)
	if !isolated(t) {
		return
	}
	b := newBench(t)
	c := &comparison{bench: b, program: filepath.Join(b.dir, "true"), node: b.alone(compareSlots).nodes[0]}
	tools := []*tool{c.xargs(), c.submit(), c.runLines(), c.gearman(), c.celery(), c.parallel()}
	c.checkEachItemOnce(tools)
	c.measureStarts(tools)
	c.measureIdle(tools)
	var page pageRows
	c.measureCommandLine(&page)
	c.measureRates(tools)

	fmt.Printf("`make compare` on %s:\n\n", machine())
	fmt.Printf("| %d times `true`, %d slots | a second | of `xargs` | submit to start | idle processor | idle memory | does not store |\n|---|---|---|---|---|---|---|\n",
		compareCommands, compareSlots)
	for _, x := range tools {
		took, idle := median(x.rounds), "no server | no server"
		if len(x.servers) > 0 {
			idle = fmt.Sprintf("%.2f %% | %d MB", 100*x.idle.cpu.Seconds()/idleTime.Seconds(), x.idle.bytes/1e6)
		}
		fmt.Printf("| %s | %.0f | %.0f %% | %s | %s | %s |\n", x.name, compareCommands/took.Seconds(), 100*median(tools[0].rounds).Seconds()/took.Seconds(),
			fineMs(median(x.starts)), idle, x.forgets)
	}
	fmt.Printf("\n| what | measured |\n|---|---|\n%s\n", strings.Join(page, ""))
}

// comparison lets several tools run the same program.
type comparison struct {
	*bench
	program string // a link, so that it can change under workers whose command is fixed
	node    *benchNode
}

// tool is one way to run commands, and what was measured of it.
type tool struct {
	name    string
	forgets string
	servers []int // the processes that wait for work, without their children
	// run runs the program once for each number below n, and returns when all have ended. The program gets its number as an argument, as
	// $LANJOBS_SHARD or as its input.
	run func(n int)
	// succeeded returns the tool's own count for the last run. It is nil for a tool whose exit code says that all have succeeded.
	succeeded func() int

	rounds, starts []time.Duration
	idle           usage
}

func (c *comparison) useProgram(path string) {
	_ = os.Remove(c.program) // it does not exist at first
	c.check(os.Symlink(path, c.program))
}

func (c *comparison) useScript(text string) { c.useProgram(c.write("script", "#!/bin/sh\n"+text+"\n")) }

// checkEachItemOnce shows that each tool runs every command exactly once. It also warms the tools up.
func (c *comparison) checkEachItemOnce(tools []*tool) {
	const n = 100
	want := slices.Sorted(slices.Values(strings.Fields(numbers(n))))
	for _, x := range tools {
		marks := c.write("marks", "")
		c.useScript(`echo "${1:-${LANJOBS_SHARD:-$(cat)}}" >> '` + marks + `'`)
		x.run(n)
		text, err := os.ReadFile(marks)
		c.check(err)
		if got := slices.Sorted(slices.Values(strings.Fields(string(text)))); !slices.Equal(got, want) {
			c.t.Fatalf("%s has not run each of %d commands once, but %v", x.name, n, got)
		}
	}
}

// measureStarts times one command from the call of an idle tool to the first line of a shell script.
func (c *comparison) measureStarts(tools []*tool) {
	path := filepath.Join(c.dir, "started")
	c.check(syscall.Mkfifo(path, 0o600))
	fifo, err := os.OpenFile(path, os.O_RDWR, 0)
	c.check(err)
	defer fifo.Close()
	c.useScript(`echo > '` + path + `'`)
	for range startRounds {
		for _, x := range tools {
			time.Sleep(50 * time.Millisecond)
			begin, started := time.Now(), make(chan time.Duration, 1)
			go func() {
				if _, err := fifo.Read(make([]byte, 1)); err == nil {
					started <- time.Since(begin)
				}
			}()
			x.run(1)
			select {
			case took := <-started:
				x.starts = append(x.starts, took)
			case <-time.After(time.Minute):
				c.t.Fatalf("%s has returned without starting its command", x.name)
			}
		}
	}
}

func (c *comparison) measureIdle(tools []*tool) {
	time.Sleep(3 * time.Second) // let the servers finish what follows their last command
	for _, x := range tools {
		x.idle = c.usageOf(x.servers)
	}
	time.Sleep(idleTime)
	for _, x := range tools {
		now := c.usageOf(x.servers)
		x.idle = usage{now.cpu - x.idle.cpu, now.bytes}
	}
}

func (c *comparison) measureRates(tools []*tool) {
	c.useProgram("/bin/true")
	for range compareRounds {
		for _, x := range tools {
			before, begin := c.lastPID(), time.Now()
			x.run(compareCommands)
			x.rounds = append(x.rounds, time.Since(begin))
			if started := c.lastPID() - before; started >= 0 && started < compareCommands { // below 0, the numbers have begun again
				c.t.Fatalf("%s has started only %d processes for %d commands", x.name, started, compareCommands)
			}
			if x.succeeded != nil && x.succeeded() != compareCommands {
				c.t.Fatalf("%s reports that %d of %d commands have succeeded", x.name, x.succeeded(), compareCommands)
			}
		}
	}
}

// measureCommandLine times whole commands of lanjobs, beside the shortest program.
func (c *comparison) measureCommandLine(page *pageRows) {
	const rounds = 41
	timed := func(program string, args ...string) time.Duration {
		time.Sleep(20 * time.Millisecond)
		begin := time.Now()
		c.mustRun(exec.Command(program, args...), "")
		return time.Since(begin)
	}
	var bare, help, run []time.Duration
	for range rounds {
		bare = append(bare, timed("/bin/true"))
		help = append(help, timed(c.exe, "help", "exit-codes"))
		run = append(run, timed(c.exe, "run", "--data-dir", c.node.dir, "--", "true"))
	}
	page.add("start of the program (`lanjobs help exit-codes`)", "%s; `/bin/true` takes %s", fineMs(median(help)), fineMs(median(bare)))
	page.add("`lanjobs run -- true` with a node", "%s", fineMs(median(run)))
}

// numbers returns one line for each number below n.
func numbers(n int) string {
	var lines strings.Builder
	for i := range n {
		lines.WriteString(strconv.Itoa(i) + "\n")
	}
	return lines.String()
}

func fineMs(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }
