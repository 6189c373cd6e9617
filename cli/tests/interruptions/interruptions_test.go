//go:build e2e && linux

package interruptions

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

func TestMain(m *testing.M) {
	harness.UseCalmTempo()
	harness.Main(m)
}

// TestInterruptions plays each job that the seeds choose once undisturbed, and once for each of its seeds.
func TestInterruptions(t *testing.T) {
	ctx := needMachines(t)
	seeds := chosenSeeds(t)
	program := chosenProgram(t)
	examples := allExamples(t)
	unknown := unknownKeys(t, program)
	total := &totals{counts: map[string]map[verdict]int{}}
	t.Cleanup(func() { total.report(t, len(seeds)) })
	for _, j := range slices.Concat(ownJobs, exampleJobs) {
		its := slices.DeleteFunc(slices.Clone(seeds), func(s seed) bool {
			chosen, _ := s.choice()
			return chosen.name != j.name
		})
		if len(its) == 0 {
			continue
		}
		t.Run(j.name, func(t *testing.T) {
			t.Parallel()
			c := &comparison{ctx: ctx, program: program, job: j, example: j.read(t, examples)}
			for _, line := range unknown {
				c.example.text = line.ReplaceAllString(c.example.text, "")
			}
			for try := 0; c.moments == nil; try++ {
				if try == 3 || !t.Run("undisturbed", c.playUndisturbed) {
					t.Fatal("the job has no undisturbed run to compare with")
				}
			}
			for _, s := range its {
				t.Run(fmt.Sprint(s), func(t *testing.T) {
					t.Parallel()
					total.add(c.play(t, s))
				})
			}
		})
	}
}

// needMachines skips a test that make interruptions has not started. It fails one that cannot run here, which must not look like a pass. The
// context ends at Ctrl-C, so that no frozen process or mounted disk stays behind.
func needMachines(t *testing.T) context.Context {
	if os.Getenv("LANJOBS_INTERRUPTIONS") == "" {
		t.Skip("run by: make interruptions")
	}
	if os.Geteuid() != 0 {
		t.Fatal("make interruptions needs root, for network namespaces, disks and control groups")
	}
	for _, tool := range []string{"ip", "nft", "unshare", "mkfs.ext4", "curl", "python3", "rsync"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Fatalf("make interruptions needs the program %s", tool)
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	t.Cleanup(stop)
	return ctx
}

// seed chooses a job, an interruption and a moment.
type seed uint64

// choice returns the job and the kind of interruption. Every other seed has one of ownJobs. Each pass through a list of jobs gives each job
// the next kind, so that a long row of seeds has all pairs.
func (s seed) choice() (job, []interruption) {
	list, shift := ownJobs, 0
	if s%2 == 1 {
		list, shift = exampleJobs, len(interruptions)/2
	}
	turn := int(s / 2)
	pass, i := turn/len(list), turn%len(list)
	return list[i], interruptions[(pass+i+shift)%len(interruptions)]
}

func chosenSeeds(t *testing.T) (seeds []seed) {
	count, err1 := strconv.ParseUint(cmp.Or(os.Getenv("LANJOBS_SEEDS"), "1"), 10, 64)
	first, err2 := strconv.ParseUint(cmp.Or(os.Getenv("LANJOBS_FIRST_SEED"), "0"), 10, 64)
	if cmp.Or(err1, err2) != nil || count == 0 {
		t.Fatal("SEEDS must be a number from 1 up, and FIRST one from 0 up, as in: make interruptions SEEDS=200 FIRST=0")
	}
	isWanted := func(j job) bool { return strings.HasPrefix(j.name, os.Getenv("LANJOBS_ONLY")) }
	if !slices.ContainsFunc(slices.Concat(ownJobs, exampleJobs), isWanted) {
		t.Fatal("ONLY must be the beginning of a name in jobs_test.go, as in: make interruptions ONLY=unaware")
	}
	for s := seed(first); uint64(len(seeds)) < count; s++ {
		if chosen, _ := s.choice(); isWanted(chosen) {
			seeds = append(seeds, s)
		}
	}
	return seeds
}

func chosenProgram(t *testing.T) string {
	if program := os.Getenv("LANJOBS_PROGRAM"); program != "" {
		return program
	}
	program, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}
	return program
}

// unknownKeys matches the lines of a job file that a program would refuse. It plays the jobs without them, and so shows what they lose.
func unknownKeys(t *testing.T, program string) (lines []*regexp.Regexp) {
	keys, err := exec.Command(program, "help", "job.yaml").Output()
	if err != nil {
		t.Fatalf("PROGRAM must name a program of lanjobs: %v", err)
	}
	for _, key := range []string{"checkpoint_files", "checkpoint_every"} {
		if !strings.Contains(string(keys), key) {
			lines = append(lines, regexp.MustCompile(`(?m)^ *`+key+`:.*\n`))
		}
	}
	return lines
}

// comparison plays one job. Each run has a new cluster, so that a seed does not depend on the seeds before it.
type comparison struct {
	ctx     context.Context
	program string
	job     job
	example example

	// Of the undisturbed run.
	want    outcome
	moments []moment
}

// keys returns what the job gets with --set in a run with an interruption, or with its zero value.
func (c *comparison) keys(how interruption) []string {
	lease := harness.LongLease
	if how.outlastsLease {
		lease = harness.ShortLease
	}
	keys := []string{"lease.ttl=" + lease.String(), "retry.initial=100ms"}
	setsAttempts := c.job.oneAttempt || strings.Contains(c.example.text, "retry.attempts")
	if how.isFailure && !setsAttempts {
		keys = append(keys, "retry.attempts=3")
	}
	if c.job.inTurn {
		keys = append(keys, "parallelism=1")
	}
	return keys
}

// begin starts a cluster, and the job on it.
func (c *comparison) begin(t *testing.T, aim target, how interruption) (*cluster, *moments, *command) {
	if c.ctx.Err() != nil {
		t.SkipNow()
	}
	machines := newCluster(c.ctx, t, c.program)
	machines.furnish(c.job, c.example)
	moments := listenForMoments(machines.Lab, aim)
	line := cmp.Or(c.job.line, "lanjobs run job.yaml")
	if c.example.isCommand {
		line = c.example.text
	}
	return machines, moments, machines.start(line, c.keys(how))
}

// finish returns the outcome of a run. Only the machine of a task has its written files, so the user fetches them when all are back.
func (c *comparison) finish(machines *cluster, typed *command) outcome {
	ended := machines.outcome(typed)
	if c.job.fetch == "" || ended.exitCode != 0 {
		return ended
	}
	machines.awaitComputers()
	return machines.outcome(machines.start(c.job.fetch, nil))
}

// playUndisturbed notes the outcome and the moments, unless a starved machine has lost a lease, which is a disturbance.
func (c *comparison) playUndisturbed(t *testing.T) {
	machines, moments, typed := c.begin(t, target{}, interruption{})
	c.want = c.finish(machines, typed)
	if slices.ContainsFunc(machines.attempts(machines.job()), hasLostLease) {
		return
	}
	c.moments = moments.all()
	if c.want.exitCode != c.job.exitCode {
		t.Errorf("the exit code is %d instead of %d", c.want.exitCode, c.job.exitCode)
	}
	if len(c.moments) == 0 {
		t.Error("the job has no moment at which it could be interrupted; name one of its programs in watched")
	}
}

// longestDelay is about how long a task needs from one moment to the next.
const longestDelay = 30 * time.Millisecond

// play plays a seed. It returns the name of its interruption, and the verdict.
func (c *comparison) play(t *testing.T, s seed) (string, verdict) {
	began := time.Now()
	dice := rand.New(rand.NewPCG(uint64(s), 0))
	_, kind := s.choice()
	how := harness.AnyOf(dice, kind...)
	aim := chooseTarget(c.moments, dice)
	story := fmt.Sprintf("seed %d: %s, %s of %s at moment %d", s, c.job.name, how.name, aim.shard, aim.number)
	t.Logf("%s. To play it again: make interruptions SEEDS=1 FIRST=%d", story, s)

	machines, moments, typed := c.begin(t, aim, how)
	machines.await("the task reaches its moment", func() bool { return len(moments.reached) > 0 || typed.hasEnded() })
	if len(moments.reached) == 0 {
		t.Fatalf("the command has ended before the moment:\n%s", &typed.printed)
	}
	hit := <-moments.reached
	release := sync.OnceFunc(moments.release)
	blow := &strike{cluster: machines, job: machines.job(), hit: hit, victim: machines.computers[hit.machine], release: release}
	if !aim.isLast && dice.IntN(2) == 0 { // so that the interruption may come in the middle of a step or of a save
		moments.step()
		harness.Pause(time.Duration(dice.Int64N(int64(longestDelay))))
	}
	how.apply(blow)
	release()
	// Only the user's own machine runs a command whose item file has changed since it was listed.
	machines.Must(machines.laptop, "node", "resume", "--self")
	got := c.finish(machines, typed)

	if blow.wasOvertaken {
		how.name = "lease lost by a starved machine"
		story += ", but its lease was lost first"
	}
	if starts, err := os.ReadFile(filepath.Join(machines.Dir, "starts")); err == nil {
		story += fmt.Sprint(", begun at the steps ", strings.Fields(string(starts)))
	}
	result := c.job.promise.judge(c.want, got, hit.item)
	fmt.Printf("%s: %s, in %.0f s\n", story, result, time.Since(began).Seconds())
	if result == broken {
		t.Errorf("the runs differ:\n%s\nThe job has the warnings %q", strings.Join(differences(c.want, got), "\n"), got.warnings)
	}
	return how.name, result
}

// totals counts the verdicts of each interruption.
type totals struct {
	mu     sync.Mutex
	counts map[string]map[verdict]int
}

func (s *totals) add(interruption string, v verdict) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counts[interruption] == nil {
		s.counts[interruption] = map[verdict]int{}
	}
	s.counts[interruption][v]++
}

func (s *totals) report(t *testing.T, seeds int) {
	sum := map[verdict]int{}
	fmt.Printf("\n%8s %8s %8s\n", same, named, broken)
	for _, name := range slices.Sorted(maps.Keys(s.counts)) {
		row := s.counts[name]
		fmt.Printf("%8d %8d %8d  %s\n", row[same], row[named], row[broken], name)
		for v, n := range row {
			sum[v] += n
		}
	}
	judged := sum[same] + sum[named] + sum[broken]
	fmt.Printf("%8d %8d %8d  %d of %d seeds\n", sum[same], sum[named], sum[broken], judged, seeds)
	if judged < seeds {
		t.Error("some seeds were not played to their end")
	}
}
