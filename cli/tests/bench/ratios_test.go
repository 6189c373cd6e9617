//go:build bench && linux

package bench

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dustin/go-humanize"
)

// TestRatios prints two tables for `make bench`: the speed of lanjobs beside reference loops on the same disk, and the rows of
// absolute figures. It fails only if something cannot be measured, never because of a number. LANJOBS_BENCH selects parts by name.
func TestRatios(t *testing.T) {
	if !isolated(t) {
		return
	}
	b := newBench(t)
	reference := b.openDisk()
	var page pageRows
	var diskRates []float64
	fmt.Printf("%-66s %9s %9s   %s\n", "what, on "+strconv.Itoa(runtime.NumCPU())+" processors", "reached", "to reach", "limited by")
	for _, part := range []struct {
		name string
		run  func() []figure
	}{
		{"idle", func() []figure {
			real := b.cluster(runtime.NumCPU(), false)
			defer real.stop()
			line, commit := b.firstLine(real, reference, 20)
			cpu, mem, wrote := b.idle(real, 20*time.Second)
			page.add("from a submit through the API to the start of the task, median of 20", "%s", ms(line))
			page.add("memory of the leader, idle cluster", "%d MB", mem)
			page.add("processor time of the leader, idle cluster", "%.1f %% of one processor", cpu*100)
			page.add("writes to the log in 20 s, idle cluster", "%d", wrote)
			return []figure{
				{what: "submit to first line of the task, idle cluster, in commits at rest", reached: ratio(line.Seconds() / commit.Seconds()), want: "20",
					by: fmt.Sprintf("%.1f ms in all: two commits, a process", line.Seconds()*1000)},
				{what: "the same in commits that follow each other", took: line, want: "20", by: "processors and a disk that wake up"},
				{what: "idle three-node cluster: log entries in 20 s", reached: strconv.Itoa(wrote), want: "0"},
				{what: "idle three-node cluster: leader's share of a processor", reached: fmt.Sprintf("%.1f %%", cpu*100), by: "heartbeats and pings"},
				{what: "idle three-node cluster: leader's memory", reached: fmt.Sprintf("%d MB", mem), want: "40 MB"},
			}
		}},
		{"jobs", func() []figure {
			three := b.cluster(benchSlots, true)
			defer three.stop()
			rate, cost := three.cost(20_000, func() float64 { return b.singleJobs(three, 20_000) })
			return []figure{{what: "lives of single no-op jobs per bbolt commit, one a request", rate: rate, by: "HTTP: " + cost + " of processors per job, in all nodes"}}
		}},
		{"bulk", func() []figure {
			three := b.cluster(benchSlots, true)
			defer three.stop()
			rate, cost := three.cost(60_000, func() float64 { return b.manyJobs(three, 60_000) })
			page.add("jobs without a process, 500 in one request", "%s", perSecond(rate))
			return []figure{{what: "lives of single no-op jobs per bbolt commit, 500 a request", rate: rate, want: "8", by: "processors: " + cost + " of them per job, in all nodes"}}
		}},
		{"shards", func() []figure {
			three := b.cluster(benchSlots, true)
			defer three.stop()
			rate, cost := three.cost(200_000, func() float64 { return b.shards(three, 200_000) })
			page.add("shards without a process", "%s", perSecond(rate))
			return []figure{{what: "lives of no-op shards of a sharded job per bbolt commit", rate: rate, want: "30", by: "processors: " + cost + " of them per shard, in all nodes"}}
		}},
		{"leaders", func() []figure {
			three := b.cluster(benchSlots, true)
			defer three.stop()
			submits := b.submitsAfterKill(three, 5)
			grant, hand := b.failovers(three, 5)
			page.add("from the crash of the leader (SIGKILL) until shards finish under a new leader, median of 5", "%s", ms(grant))
			page.add("the same if the leader hands over before it stops (SIGTERM), median of 5", "%s", ms(hand))
			return []figure{
				{what: "submit on another machine after SIGKILL of the leader, median of 5", reached: ms(median(submits)), want: "200 ms", by: "an election"},
				{what: "next grant after SIGKILL of the leader, median of 5", reached: ms(grant), want: "1500 ms", by: "an election, workers' next polls"},
				{what: "planned hand-over of leadership, to the next grant", reached: ms(hand), want: "100 ms", by: "workers' next polls"},
			}
		}},
		{"lists", func() []figure { return b.lists(&page) }},
		{"skew", func() []figure {
			real := b.cluster(4, false)
			defer real.stop()
			plain, split := b.skewed(real, false), b.skewed(real, true)
			return []figure{{what: "a skewed range on three nodes: time without splitting, over with", reached: ratio(plain.Seconds() / split.Seconds()), want: "1.7", by: "half of the rest at each split"}}
		}},
	} {
		if only := os.Getenv("LANJOBS_BENCH"); only != "" && !strings.Contains(only, part.name) {
			continue
		}
		var figures []figure
		commits := reference.beside(func() { figures = part.run() })
		for _, f := range figures {
			f.print(commits)
		}
		diskRates = append(diskRates, commits)
	}
	if len(diskRates) == 0 {
		t.Fatalf("LANJOBS_BENCH=%s names no part", os.Getenv("LANJOBS_BENCH"))
	}
	span := slices.Compact([]string{fmt.Sprintf("%.0f", slices.Min(diskRates)), fmt.Sprintf("%.0f", slices.Max(diskRates))})
	page.add("single synced writes of the disk, without lanjobs", "%s a second", strings.Join(span, " to "))
	fmt.Printf("\n`make bench` on %s:\n\n| what | measured |\n|---|---|\n%s\n", machine(), strings.Join(page, ""))
}

// pageRows are table rows with absolute figures.
type pageRows []string

func (p *pageRows) add(what, format string, values ...any) {
	*p = append(*p, fmt.Sprintf("| %s | %s |\n", what, fmt.Sprintf(format, values...)))
}

// perSecond rounds a rate to two digits, because runs differ by more than that.
func perSecond(rate float64) string {
	unit := math.Pow(10, max(0, math.Floor(math.Log10(rate))-1))
	return humanize.Comma(int64(math.Round(rate/unit)*unit)) + " a second"
}

// figure is a row of the benchmark table. One of reached, rate and took is set. rate and took are compared with plain bbolt
// commits measured at about the same time.
type figure struct {
	what, reached, want, by string
	rate                    float64 // operations per second
	took                    time.Duration
}

func (f figure) print(commits float64) {
	beside := fmt.Sprintf("; %.0f commits/s", commits)
	switch {
	case f.rate > 0:
		f.reached, f.by = ratio(f.rate/commits), f.by+beside
	case f.took > 0:
		f.reached, f.by = ratio(f.took.Seconds()*commits), f.by+beside
	}
	fmt.Printf("%-66s %9s %9s   %s\n", f.what, f.reached, f.want, f.by)
}

func ratio(v float64) string    { return fmt.Sprintf("%.1f", v) }
func ms(d time.Duration) string { return fmt.Sprintf("%d ms", d.Milliseconds()) }
