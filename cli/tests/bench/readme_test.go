//go:build bench && linux

package bench

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// readmeRounds is how often the long rows of the README are measured. It is odd, so that the median is a measured time.
const readmeRounds = 3

// TestReadme prints the table "Performance" of the README. It fails if a tool has not done its work, never because of a number.
func TestReadme(t *testing.T) {
	scale := benchScale(t)
	if os.Geteuid() != 0 {
		t.Fatal("make bench-readme needs root, for network namespaces and control groups")
	}
	needAll(t, "awk", "ffmpeg", "ffprobe", "ip", "nft", "parallel", "taskset", "tc", "xargs")
	b := newBench(t)
	version, _, _ := strings.Cut(b.run("version"), "\n")
	rows := []string{videoRow(t, scale), firstJobRow(t, scale), smallFilesRow(t, b, scale)}

	fmt.Printf("\n`make bench-readme` with %s, on %s.\n", version, machine())
	fmt.Printf("Each time is the median of %d runs.\n", readmeRounds)
	if scale != 1 {
		fmt.Printf("The work is multiplied by SCALE=%g.\n", scale)
	}
	printHead("work", "lanjobs", "to compare")
	fmt.Println(strings.Join(rows, "\n"))
}

// inRounds calls measure once for each round, in a subtest, so that the machines of one round are gone before the next begins.
func inRounds(t *testing.T, row string, measure func(t *testing.T, round int)) {
	for round := 1; round <= readmeRounds; round++ {
		finished := false // a subtest that is skipped has measured nothing
		t.Run(fmt.Sprint(row, round), func(t *testing.T) {
			measure(t, round)
			finished = true
		})
		if !finished {
			t.Fatalf("round %d of the row %q has not finished", round, row)
		}
	}
}

// videoRow uses a new cluster in each round, because an old one would already have the video on both machines.
func videoRow(t *testing.T, scale float64) string {
	length := fmt.Sprintf("%.3g", 40*scale)
	var direct, ours []time.Duration
	inRounds(t, "video", func(t *testing.T, round int) {
		ffmpeg, lanjobs := twoMachinesAndAVideo(t, length).encodeBothWays()
		fmt.Printf("video, round %d: lanjobs %.1f s, ffmpeg %.1f s\n", round, lanjobs.Seconds(), ffmpeg.Seconds())
		direct = append(direct, ffmpeg)
		ours = append(ours, lanjobs)
	})
	return fmt.Sprintf("| one 720p video of %s s, on two machines with one CPU core each | %.0f s | ffmpeg on one: %.0f s |", length, median(ours).Seconds(), median(direct).Seconds())
}

func firstJobRow(t *testing.T, scale float64) string {
	const period = 6 * time.Millisecond // short, so that the brief CPU test of a node feels the quota too
	job := computingJob{
		computers: []computer{
			{name: "pc", slots: 1, cores: 1, period: period},
			{name: "laptop", slots: 1, cores: 1.0 / 2, period: period},
			{name: "nas", slots: 1, cores: 1.0 / 6, period: period},
		},
		items:        []int{1, 2, 1, 7, 1, 2, 1, 3, 1, 2, 6, 8},
		stepsPerUnit: scale * awkStepsPerSecond(t),
	}
	var alone, parallel, withoutSlowest, ours []time.Duration
	inRounds(t, "first-job", func(t *testing.T, round int) {
		shuffled := job.shuffled(uint64(round))
		peers := shuffled.timeWithoutLanjobs(t)
		lanjobs, shares := shuffled.timeAsFirstJob(t)
		fmt.Printf("first job, round %d, items %v: lanjobs %.1f s (%s), GNU parallel %.1f s, without the slowest machine %.1f s, alone %.1f s\n",
			round, shuffled.items, lanjobs.Seconds(), shares, peers.parallel.Seconds(), peers.withoutSlowest.Seconds(), peers.alone.Seconds())
		alone = append(alone, peers.alone)
		parallel = append(parallel, peers.parallel)
		withoutSlowest = append(withoutSlowest, peers.withoutSlowest)
		ours = append(ours, lanjobs)
	})
	work := fmt.Sprintf("%d files on three unequal machines, as the first job of a new cluster", len(job.items))
	return fmt.Sprintf("| %s | %s | GNU parallel: %s, or %s without the slowest machine; the fastest machine alone: %.0f s |",
		work, medianAndRange(ours), medianAndRange(parallel), medianAndRange(withoutSlowest), median(alone).Seconds())
}

// medianAndRange is for times that depend on the order of the files.
func medianAndRange(times []time.Duration) string {
	return fmt.Sprintf("%.0f s (%.0f to %.0f)", median(times).Seconds(), slices.Min(times).Seconds(), slices.Max(times).Seconds())
}

func smallFilesRow(t *testing.T, b *bench, scale float64) string {
	work := smallWorks[0]
	costs := work.measure(t, b.exe, scale)
	return fmt.Sprintf("| a short task (`cp`) for each of %d small files, on one machine with 2 slots | %.1f s | `xargs`: %.1f s; GNU parallel: %.1f s |",
		work.count(scale), median(costs[withLanjobs].wall).Seconds(), median(costs[plainWay].wall).Seconds(), median(costs[withParallel].wall).Seconds())
}

// computingJob is a list of files for machines that differ by CPU quotas. Unlike in a scene, the tasks compute, so a CPU test can see
// which machine is fast.
type computingJob struct {
	computers    []computer // from the fastest to the slowest
	items        []int      // the units of work of each file; its size is in proportion
	stepsPerUnit float64
}

// countingScript counts up to the number in the first line of the file $1, and then writes the file $2.
const countingScript = `read -r steps <"$1"; awk "BEGIN { while (i < $steps) i++ }"; echo done >"$2"`

// awkStepsPerSecond measures how far countingScript counts in a second on a whole CPU.
func awkStepsPerSecond(t *testing.T) float64 {
	const steps = 50_000_000
	return steps / timeScript(t, t.TempDir(), fmt.Sprintf("awk 'BEGIN { while (i < %d) i++ }'", steps)).Seconds()
}

func (j computingJob) shuffled(seed uint64) computingJob {
	j.items = slices.Clone(j.items)
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(j.items), func(a, b int) { j.items[a], j.items[b] = j.items[b], j.items[a] })
	return j
}

// writeFiles puts the script "work" and the folder "in" into dir.
func (j computingJob) writeFiles(t *testing.T, dir string) {
	script := "mkdir in; echo " + harness.ShellQuote(countingScript) + " >work\n"
	for i, units := range j.items {
		script += fmt.Sprintf("(echo %.0f; head -c %d /dev/urandom) >in/%03d\n", float64(units)*j.stepsPerUnit, units*10_000, i)
	}
	timeScript(t, dir, script)
}

// takeResults checks that dir has a result for each item, and removes them.
func (j computingJob) takeResults(t *testing.T, dir string) {
	for i := range j.items {
		if err := os.Remove(filepath.Join(dir, fmt.Sprintf("%03d.done", i))); err != nil {
			t.Fatalf("a result is missing: %v", err)
		}
	}
}

// peerTimes are the times of a job without lanjobs.
type peerTimes struct {
	alone          time.Duration // a loop on the fastest machine
	parallel       time.Duration // GNU parallel on all machines
	withoutSlowest time.Duration // GNU parallel for a user who leaves the slowest machine out
}

// timeWithoutLanjobs uses logins that only enter the control group of their machine, so GNU parallel pays neither for ssh nor for sending files.
func (j computingJob) timeWithoutLanjobs(t *testing.T) peerTimes {
	dir := t.TempDir()
	j.writeFiles(t, dir)
	var logins []string
	for _, c := range j.computers {
		timeScript(t, dir, "ln -s "+harness.ShellQuote(capCPU(t, c))+" "+c.name+".procs")
		logins = append(logins, fmt.Sprintf("%d/sh login %s", c.slots, c.name))
	}
	const login = `echo $$ >"$1.procs" || exit; shift; [ "$1" != -- ] || shift; exec sh -c "$*"`
	timeScript(t, dir, "echo "+harness.ShellQuote(login)+" >login")

	timeJob := func(script string) time.Duration {
		took := timeScript(t, dir, script)
		j.takeResults(t, dir)
		return took
	}
	parallelOn := func(logins []string) string {
		return "HOME=$PWD parallel -S '" + strings.Join(logins, ",") + "' sh -e work {} {/}.done ::: in/*"
	}
	return peerTimes{
		alone:          timeJob("sh login " + j.computers[0].name + ` 'for item in in/*; do sh -e work $item ${item#in/}.done; done'`),
		parallel:       timeJob(parallelOn(logins)),
		withoutSlowest: timeJob(parallelOn(logins[:len(logins)-1])),
	}
}

// timeAsFirstJob times the job on a new cluster, and says where its tasks have run.
func (j computingJob) timeAsFirstJob(t *testing.T) (took time.Duration, shares string) {
	h := newHousehold(t, j.computers...)
	j.writeFiles(t, h.Dir)
	time.Sleep(10 * time.Second) // a person needs so long to type the job, and the nodes test their CPUs meanwhile
	took = speedLab(h).at(h.Nodes[0].Name, "lanjobs run -q --name first --workdir '' --files work --each 'in/*' --results '{/}.done' -- sh -e work {} {/}.done")
	j.takeResults(t, h.Dir)
	return took, h.shares("first")
}

// timeScript returns how long a script takes in a folder. Unlike speedLab.at, it lets the script see the control groups.
func timeScript(t *testing.T, dir, script string) time.Duration {
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	begin := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return time.Since(begin)
}
