//go:build e2e && linux

package interruptions

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// realProgram is a program of Debian that resumes from its own files.
type realProgram struct {
	job
	prepare string // a script that makes the inputs for $SIZE units of work, in a folder with the files of real.txtar
	results []string
	// position finds the place at which an attempt has begun, in the sizes of its files and what it has printed.
	position *regexp.Regexp
	// didAll, if set, returns a pattern for what the program prints if it has not resumed.
	didAll func(size int) string
}

var realPrograms = []realProgram{{
	name:     "gromacs",
	place:    place{"checkpoints.md", "gmx mdrun"},
	edits:    []string{"-cpt 5", "-cpt 0.03 -nt 1 -reprod", "checkpoint_every: 10m", "checkpoint_every: 1s"},
	prepare:  `echo "nsteps = ${SIZE}000" >> grompp.mdp; gmx grompp -c /usr/share/gromacs/top/spc216.gro`,
	results:  []string{"confout.gro", "traj_comp.xtc"},
	position: regexp.MustCompile(`continuing from step (\d+)`),
}, {
	job:      own("povray.yaml", equal),
	prepare:  `echo "Width=$((SIZE * 128))" > size.ini`,
	results:  []string{"scene.bmp"},
	position: regexp.MustCompile(`(\d+) scene.pov-state`), // its own count begins anew in each attempt
	didAll:   func(size int) string { return fmt.Sprintf(`Pixels: +%d `, size*128*256) },
}}

// realWork is the CPU time of an undisturbed run. It must outlast three waits for checkpoints.
const realWork = 30 * time.Second

var runLine = regexp.MustCompile(`(?m)^run: (.*)$`)

// TestRealPrograms moves each program across three machines, and compares its results with those of a run without lanjobs.
func TestRealPrograms(t *testing.T) {
	ctx := needMachines(t)
	examples := allExamples(t)
	for _, p := range realPrograms {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			p.play(ctx, t, p.read(t, examples).text)
		})
	}
}

func (p realProgram) play(ctx context.Context, t *testing.T, file string) {
	line := runLine.FindStringSubmatch(file)[1]
	const trialSize = 2
	size := int(trialSize * realWork / p.runDirectly(t, t.TempDir(), trialSize, line))
	undisturbed := t.TempDir()
	p.runDirectly(t, undisturbed, size, line)

	c := newCluster(ctx, t, chosenProgram(t))
	file = strings.Replace(file, line, `exec 2> "$HOME/said.$LANJOBS_EXECUTION_ID"; wc -c * >&2; `+line, 1) // a power cut would lose the log
	c.save(filepath.Join(c.folder(), "job.yaml"), []byte(file))
	p.runDirectly(t, c.folder(), size, "true")
	typed := c.start("lanjobs run job.yaml", []string{"lease.ttl=" + harness.ShortLease.String()})
	c.moveThreeTimes(typed)
	got := c.outcome(typed)

	if got.exitCode != 0 || len(got.warnings) > 0 {
		t.Errorf("the exit code is %d, with the warnings %q", got.exitCode, got.warnings)
	}
	for _, name := range p.results {
		if got.contents["./"+name] != repo.ReadText(t, filepath.Join(undisturbed, name)) {
			t.Errorf("%s differs from that of an undisturbed run", name)
		}
	}
	before := -1
	for _, a := range c.attempts(c.job()) {
		if task.End(a.State) == task.EndNotConfirmed { // the machine without a cable may be offered the task again
			continue
		}
		said := repo.ReadText(t, filepath.Join(c.Dir, "said."+string(a.Execution)))
		didAll := p.didAll != nil && regexp.MustCompile(p.didAll(size)).MatchString(said)
		position := 0
		if found := p.position.FindStringSubmatch(said); found != nil {
			position, _ = strconv.Atoi(found[1])
		}
		fmt.Printf("%s begins at %d on %s: %s\n", p.name, position, a.NodeName, a.State)
		if position <= before || didAll {
			t.Errorf("attempt %s has not got the work of the one before it", a.Execution)
		}
		before = position
	}
}

// runDirectly makes the inputs in a folder, and runs a line there. It returns the CPU time of that line.
func (p realProgram) runDirectly(t *testing.T, dir string, size int, line string) (used time.Duration) {
	for _, file := range readArchive(t, "real.txtar") {
		if err := os.WriteFile(filepath.Join(dir, file.Name), file.Data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, script := range []string{p.prepare, line} {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "SIZE="+strconv.Itoa(size))
		if said, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, said)
		}
		used = cmd.ProcessState.UserTime()
	}
	return used
}

// moveThreeTimes drains the task's machine, pulls the cable of the next, and cuts the power of the third.
func (c *cluster) moveThreeTimes(typed *command) {
	c.await("the job is submitted", func() bool { return len(read[apitype.JobList](c, c.laptop, "jobs").Items) > 0 || typed.hasEnded() })
	first := c.awaitSaves(typed)
	c.Must(c.laptop, "node", "drain", first.victim.Name)
	first.awaitEnd(task.EndDrained)

	second := c.awaitSaves(typed)
	c.network.Cut(second.victim.Member)
	second.awaitEnd(lostLease...)
	runsElsewhere := func(a apitype.AttemptView) bool { return a.State == "running" && a.NodeName != second.victim.Name }
	c.await("the third machine has the task", func() bool { return slices.ContainsFunc(c.attempts(second.job), runsElsewhere) })
	c.network.Heal(second.victim.Member)
	c.Must(c.laptop, "node", "resume", first.victim.Name)

	third := c.awaitSaves(typed)
	c.await("three vote", func() bool { return c.status().Voters == len(c.computers) })
	third.cutPowerForLong()
}

// awaitSaves waits until the running attempt has saved several checkpoints, of which the first may have only its logs.
func (c *cluster) awaitSaves(typed *command) *strike {
	const saves = 3
	job := c.job()
	shard := c.shards(job)[0]
	enough := shard.CheckpointSeq + saves
	c.await("the task is saved", func() bool {
		shard = c.shards(job)[0]
		return shard.CheckpointSeq >= enough || typed.hasEnded()
	})
	if typed.hasEnded() {
		c.T.Fatalf("the job has ended before its interruption:\n%s", &typed.printed)
	}
	running := shard.History[len(shard.History)-1]
	return &strike{cluster: c, job: job, hit: moment{execution: running.Execution}, victim: c.computers[running.NodeName]}
}
