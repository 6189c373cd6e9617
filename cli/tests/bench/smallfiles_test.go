//go:build bench && linux

package bench

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"lanjobs/cli/tests/harness"
)

// way is a tool that does a smallWork.
type way int

const (
	plainWay way = iota
	withParallel
	withLanjobs
	ways
)

// smallWork is work on the small files in the folder "in". Each way is a script.
type smallWork struct {
	name, plainTool string
	files           int
	onThreeNodes    bool
	prepare         string // for lanjobs, before the clock starts
	scripts         [ways]string
	resultOf        string // the path of a result, with %s for the name of its input
}

const compressJob = `name: compress
shards: {files: ["*.log"]}
run: gzip -c "$LANJOBS_ITEM" > "$LANJOBS_ITEM.gz"
results: ["*.gz"]
`

var smallWorks = []smallWork{
	{name: "each", plainTool: "`xargs`", files: 2000, resultOf: "out/%s", scripts: [ways]string{
		plainWay:     "ls in | xargs -P2 -I{} cp in/{} out/{}",
		withParallel: "ls in | parallel -j2 cp in/{} out/{}",
		withLanjobs:  "lanjobs run --each 'in/*' --results 'out/{/}' -- cp {} out/{/}",
	}},
	{name: "job", plainTool: "`xargs`", files: 2000, onThreeNodes: true, resultOf: "in/%s.gz",
		prepare: "printf %s " + harness.ShellQuote(compressJob) + " >in/job.yaml",
		scripts: [ways]string{
			plainWay:     `cd in; ls *.log | xargs -P6 -n1 sh -c 'gzip -c "$0" > "$0.gz"'`,
			withParallel: "cd in; ls *.log | parallel -j6 'gzip -c {} > {}.gz'",
			withLanjobs:  "cd in; lanjobs submit job.yaml; lanjobs get compress --wait",
		}},
	{name: "get", plainTool: "`cp -r`", files: 5000, resultOf: "out/%s",
		prepare: `lanjobs run --detach --name many --results 'out/*' -- sh -c "mkdir -p out; cp '$PWD'/in/* out"; lanjobs wait many; test -z "$(ls out)"`,
		scripts: [ways]string{
			plainWay:     "cp -r in/. out",
			withParallel: "ls in | parallel -j2 -X cp in/{} out/",
			withLanjobs:  "lanjobs get many",
		}},
}

// TestSmallFiles prints the table of `make bench-small-files`. It fails if a way has not done its work, never because of a number.
func TestSmallFiles(t *testing.T) {
	needAll(t, "gzip", "parallel", "xargs")
	scale, exe := benchScale(t), newBench(t).exe
	fmt.Printf("`make bench-small-files` on %s:\n", machine())
	printHead("work", "way", "wall time", "ratio", "CPU time", "ratio")
	for _, work := range smallWorks {
		t.Run(work.name, func(t *testing.T) {
			all := work.measure(t, exe, scale)
			plainWall, plainCPU := median(all[plainWay].wall).Seconds(), median(all[plainWay].cpu).Seconds()
			for w, tool := range []string{plainWay: work.plainTool, withParallel: "GNU parallel", withLanjobs: "lanjobs"} {
				wall, cpu := median(all[w].wall).Seconds(), median(all[w].cpu).Seconds()
				fmt.Printf("| `%s`, %d files | %s | %.2f s | %.1f | %.2f s | %.1f |\n", work.name, work.count(scale), tool, wall, wall/plainWall, cpu, cpu/plainCPU)
			}
		})
	}
}

func (s smallWork) count(scale float64) int { return max(1, int(float64(s.files)*scale)) }

// costs has the times of each round.
type costs struct{ wall, cpu []time.Duration }

// measure lets the ways take turns, so that a change in the machine's speed hits all alike.
func (s smallWork) measure(t *testing.T, exe string, scale float64) (all [ways]costs) {
	inRounds(t, s.name, func(t *testing.T, _ int) {
		for w := range ways { // lanjobs is last, so its nodes end with the round
			wall, cpu := s.run(&bench{t: t, dir: t.TempDir(), exe: exe}, w, s.count(scale))
			all[w].wall = append(all[w].wall, wall)
			all[w].cpu = append(all[w].cpu, cpu)
		}
	})
	return all
}

// run does the work once, on new files and with a new cluster.
func (s smallWork) run(b *bench, w way, count int) (wall, cpu time.Duration) {
	inputs := writeSmallFiles(b, count)
	// A task always has a UTF-8 locale, so the commands of all ways load one.
	env := append(os.Environ(), "LANG=C.UTF-8", "LC_ALL=", "PARALLEL_HOME="+b.t.TempDir(), "PATH="+filepath.Dir(b.exe)+":"+os.Getenv("PATH"))
	shell := func(script string) *os.ProcessState {
		cmd := exec.Command("bash", "-ec", script)
		cmd.Env = env
		b.mustRun(cmd, "")
		return cmd.ProcessState
	}
	script := s.scripts[w]
	var servers []int
	if w == withLanjobs {
		nodes := s.startNodes(b)
		env = append(env, "LANJOBS_DATA_DIR="+nodes[0].Dir)
		shell(s.prepare)
		for _, n := range nodes {
			servers = append(servers, n.PID()) // its guard is its child
		}
	} else {
		script += "; sync -f ."
	}
	shell("sync -f .")
	before, begin := b.cpuOfTrees(servers), time.Now()
	command := shell(script)
	wall = time.Since(begin)
	cpu = command.UserTime() + command.SystemTime() + b.cpuOfTrees(servers) - before
	s.checkResults(b, inputs)
	return wall, cpu
}

func (s smallWork) startNodes(b *bench) []*benchNode {
	if s.onThreeNodes {
		return b.cluster(compareSlots, false).nodes
	}
	return b.alone(compareSlots).nodes
}

// writeSmallFiles fills the folder "in" with files of 4 KiB, and makes an empty folder "out".
func writeSmallFiles(b *bench, count int) (contents map[string]string) {
	b.check(os.Mkdir(filepath.Join(b.dir, "in"), 0o700))
	b.check(os.Mkdir(filepath.Join(b.dir, "out"), 0o700))
	contents = map[string]string{}
	for i := range count {
		name, random := fmt.Sprintf("%05d.log", i), make([]byte, 2<<10)
		_, _ = rand.Read(random) // it never fails
		contents[name] = hex.EncodeToString(random)
		b.check(os.WriteFile(filepath.Join(b.dir, "in", name), []byte(contents[name]), 0o644))
	}
	return contents
}

// checkResults fails the benchmark unless each input has its result, and there is no other new file.
func (s smallWork) checkResults(b *bench, inputs map[string]string) {
	for name, want := range inputs {
		path := filepath.Join(b.dir, fmt.Sprintf(s.resultOf, name))
		got, err := os.ReadFile(path)
		b.check(err)
		if strings.HasSuffix(path, ".gz") {
			unpacked, err := gzip.NewReader(bytes.NewReader(got))
			b.check(err)
			got, err = io.ReadAll(unpacked)
			b.check(err)
		}
		if string(got) != want {
			b.t.Fatalf("%s does not have the content of its input", path)
		}
	}
	all, err := filepath.Glob(filepath.Join(b.dir, "*", "*"))
	b.check(err)
	all = slices.DeleteFunc(all, func(path string) bool { return filepath.Base(path) == "job.yaml" })
	if len(all) != 2*len(inputs) {
		b.t.Fatalf("there are %d files, want %d inputs and as many results", len(all), len(inputs))
	}
}

// cpuOfTrees returns the CPU time of processes and all their descendants. Unlike usageOf, it counts those that have ended.
func (b *bench) cpuOfTrees(roots []int) (used time.Duration) {
	const tick = 10 * time.Millisecond // USER_HZ is 100
	all, err := procfs.AllProcs()
	b.check(err)
	stats := map[int]procfs.ProcStat{}
	for _, p := range all {
		if stat, err := p.Stat(); err == nil {
			stats[p.PID] = stat
		}
	}
	for pid, stat := range stats {
		for pid != 0 && !slices.Contains(roots, pid) {
			pid = stats[pid].PPID
		}
		if pid != 0 {
			used += time.Duration(int(stat.UTime+stat.STime)+stat.CUTime+stat.CSTime) * tick
		}
	}
	return used
}
