//go:build bench && linux

package bench

import (
	"cmp"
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

	"lanjobs/task"
)

const (
	compareSlots    = 2
	compareCommands = 1500
	compareRounds   = 5
	startRounds     = 11
	idleTime        = 10 * time.Second
)

// compareRow is a row of `make compare`. Its name selects it.
type compareRow struct {
	name     string
	packages []string // of Debian
	start    func(*comparison) *tool
}

var compareRows = []compareRow{
	{name: "file", start: (*comparison).submit},
	{name: "lines", start: (*comparison).runLines},
	{name: "gearman", packages: []string{"gearman-job-server", "gearman-tools"}, start: (*comparison).gearman},
	{name: "celery", packages: []string{"redis-server", "python3-celery", "python3-redis"}, start: (*comparison).celery},
	{name: "parallel", packages: []string{"parallel"}, start: (*comparison).parallel},
	{name: "ordered", start: (*comparison).runOrdered},
	{name: "follower", start: (*comparison).runOrderedOnFollower},
}

// chosenRows returns the rows of a list of names with commas, or all rows for an empty list.
func chosenRows(t *testing.T, list string) (rows []compareRow) {
	if list == "" {
		return compareRows
	}
	names := task.Map(compareRows, func(r compareRow) string { return r.name })
	for name := range strings.SplitSeq(list, ",") {
		i := slices.Index(names, name)
		if i < 0 {
			t.Fatalf("there is no row %q. Choose from: ROWS=%s", name, strings.Join(names, ","))
		}
		rows = append(rows, compareRows[i])
	}
	return rows
}

// TestCompare prints the tables of `make compare`: lanjobs beside other ways to run many short commands. The tools take turns, so that a
// change in the machine's speed hits all alike. It fails if a tool has not done its work, never because of a number. If LANJOBS_BENCH_ROWS
// names rows, it measures only their rates.
func TestCompare(t *testing.T) {
	chosen := os.Getenv("LANJOBS_BENCH_ROWS")
	rows := chosenRows(t, chosen)
	rounds, err := strconv.Atoi(cmp.Or(os.Getenv("LANJOBS_BENCH_TURNS"), strconv.Itoa(compareRounds)))
	if err != nil || rounds < 1 {
		t.Fatal("TURNS must be a number above 0")
	}
	requirePackages(t, rows)
	if !isolated(t) {
		return
	}
	c := newComparison(newBench(t))
	silent, printing := []*tool{c.xargs()}, []*tool{c.xargsEcho()}
	for _, row := range rows {
		if x := row.start(c); x.prints {
			printing = append(printing, x)
		} else {
			silent = append(silent, x)
		}
	}
	c.checkEachItemOnce(silent)
	c.useProgram("/bin/true")
	fmt.Printf("`make compare` on %s:\n", machine())
	for _, tools := range [][]*tool{silent, printing} {
		if len(tools) > 1 {
			c.measureRates(tools, rounds, compareCommands)
			printRates(tools)
		}
	}
	if chosen == "" {
		c.measureStarts(silent)
		c.measureIdle(silent)
		printCosts(silent)
		c.printCommandLine()
	}
}

// printRates prints the rates of tools that have run the same program. The first tool is xargs.
func printRates(tools []*tool) {
	program := "true"
	if tools[0].prints {
		program = "echo"
	}
	fmt.Printf("\n| %d times `%s`, %d slots | a second | of `xargs` |\n|---|---|---|\n", compareCommands, program, compareSlots)
	for _, x := range tools {
		took := median(x.rounds).Seconds()
		fmt.Printf("| %s | %.0f | %.0f %% |\n", x.name, compareCommands/took, 100*median(tools[0].rounds).Seconds()/took)
	}
}

func printCosts(tools []*tool) {
	fmt.Printf("\n| tool | submit to start | idle processor | idle memory | does not store |\n|---|---|---|---|---|\n")
	for _, x := range tools {
		idle := "no server | no server"
		if len(x.servers) > 0 {
			idle = fmt.Sprintf("%.2f %% | %d MB", 100*x.idle.cpu.Seconds()/idleTime.Seconds(), x.idle.bytes/1e6)
		}
		fmt.Printf("| %s | %s | %s | %s |\n", x.name, fineMs(median(x.starts)), idle, x.forgets)
	}
}

// comparison lets several tools run the same program.
type comparison struct {
	*bench
	program string // a link, so that it can change under workers whose command is fixed
	node    *benchNode
}

func newComparison(b *bench) *comparison {
	return &comparison{bench: b, program: filepath.Join(b.dir, "true"), node: b.alone(compareSlots).nodes[0]}
}

// tool is one way to run commands, and what was measured of it.
type tool struct {
	name    string
	forgets string
	servers []int // the processes that wait for work, without their children
	prints  bool  // run runs echo instead of the program, and checks what it prints
	// run runs the program once for each number below n, and returns when all have ended. The program gets its number as an argument, or
	// an empty argument and the number as its input. All tools must pass one argument, because only then does GNU's true load the locale,
	// which makes it half as slow again.
	run func(n int)
	// succeeded returns the tool's own count for the last run. It is nil for a tool that keeps no count.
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
		c.useScript(`echo "${1:-$(cat)}" >> '` + marks + `'`)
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

func (c *comparison) measureRates(tools []*tool, rounds, commands int) {
	for range rounds {
		for _, x := range tools {
			before, begin := c.lastPID(), time.Now()
			x.run(commands)
			x.rounds = append(x.rounds, time.Since(begin))
			if started := c.lastPID() - before; started >= 0 && started < commands { // below 0, the numbers have begun again
				c.t.Fatalf("%s has started only %d processes for %d commands", x.name, started, commands)
			}
			if x.succeeded != nil && x.succeeded() != commands {
				c.t.Fatalf("%s reports that %d of %d commands have succeeded", x.name, x.succeeded(), commands)
			}
		}
	}
}

// printCommandLine times a whole command of lanjobs, beside the shortest program.
func (c *comparison) printCommandLine() {
	const rounds = 41
	timed := func(program string, args ...string) time.Duration {
		time.Sleep(20 * time.Millisecond)
		begin := time.Now()
		c.mustRun(exec.Command(program, args...), "")
		return time.Since(begin)
	}
	var bare, run []time.Duration
	for range rounds {
		bare = append(bare, timed("/bin/true"))
		run = append(run, timed(c.exe, "run", "--data-dir", c.node.Dir, "--", "true"))
	}
	fmt.Printf("\n`lanjobs run -- true` with a node takes %s, and `/bin/true` %s.\n", fineMs(median(run)), fineMs(median(bare)))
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
