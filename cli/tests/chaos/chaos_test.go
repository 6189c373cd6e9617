//go:build e2e && linux

package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/fsm"
)

// TestChaos plays seeded faults on real nodes with real work, and judges what happened. See package chaostest.
func TestChaos(t *testing.T) {
	ctx := needChaos(t)
	seeds, err1 := strconv.ParseUint(cmp.Or(os.Getenv("LANJOBS_SEEDS"), "1"), 10, 64)
	first, err2 := strconv.ParseUint(cmp.Or(os.Getenv("LANJOBS_FIRST_SEED"), "0"), 10, 64)
	if cmp.Or(err1, err2) != nil || seeds == 0 {
		t.Fatal("SEEDS must be a number from 1 up, and FIRST one from 0 up, as in: make chaos SEEDS=30 FIRST=0")
	}
	programs := buildChaosPrograms(t, nil)
	var mu sync.Mutex
	total, judged := chaostest.NewVerdict(), uint64(0)
	t.Cleanup(func() {
		fmt.Printf("\n%s%d of %d seeds from %d: %s\n", total.Table(), judged, seeds, first, total.Summary())
		if judged < seeds {
			t.Error("some seeds were interrupted, or could not start; go test -v also says why a seed was skipped")
		}
		for _, v := range total.Shortfalls(int(judged)) {
			t.Error(v)
		}
		if len(total.Violations) > 0 {
			t.Fail()
		}
	})
	for seed := first; seed < first+seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			began := time.Now()
			verdict, logs := playChaos(ctx, t, programs, seed)
			mu.Lock()
			defer mu.Unlock()
			total.Add(verdict)
			judged++
			fmt.Printf("seed %d: %s, in %.0f s\n", seed, verdict.Summary(), time.Since(began).Seconds())
			for _, v := range verdict.Violations[:min(len(verdict.Violations), 20)] {
				fmt.Printf("  ✗ %s\n", v)
			}
			if logs != "" {
				fmt.Printf("  The logs are in %s. To play the same faults again: make chaos FIRST=%d\n", logs, seed)
			}
		})
	}
}

// needChaos skips a test that make chaos has not started. It fails one that cannot run here, which must not look like a pass. The context
// ends at Ctrl-C, so that no frozen process or mounted disk stays behind.
func needChaos(t *testing.T) context.Context {
	if os.Getenv("LANJOBS_CHAOS") == "" {
		t.Skip("run by: make chaos")
	}
	if os.Geteuid() != 0 {
		t.Fatal("make chaos needs root, for network namespaces, disks and control groups")
	}
	for _, tool := range []string{"ip", "tc", "nft", "nsenter", "unshare", "setsid", "mkfs.ext4", "fsfreeze", "fallocate", "git"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Fatalf("make chaos needs the program %s", tool)
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	t.Cleanup(stop)
	return ctx
}

// playChaos plays one seed. If there is a violation, or with LANJOBS_CHAOS=keep, logs is the folder with the evidence.
func playChaos(ctx context.Context, t *testing.T, programs chaosPrograms, seed uint64) (verdict *chaostest.Verdict, logs string) {
	if ctx.Err() != nil {
		t.SkipNow()
	}
	r := newChaosRun(ctx, t, programs, chaostest.NewPlan(seed))
	var admin sync.WaitGroup
	admin.Go(r.administer)
	r.storm(seed)
	if r.settle() {
		r.fetchJobs()
		r.readLogs()
		r.shutDown()
	}
	r.giveUp()
	admin.Wait()
	if ctx.Err() != nil {
		t.SkipNow()
	}
	history := r.finalHistory()
	if verdict = chaostest.Judge(history); len(verdict.Violations) > 0 || t.Failed() || os.Getenv("LANJOBS_CHAOS") == "keep" {
		logs = r.keepLogs(seed, history)
	}
	return verdict, logs
}

// storm plays the plan while jobs are submitted.
func (r *chaosRun) storm(seed uint64) {
	storm, calm := context.WithCancel(r.over)
	var users sync.WaitGroup
	keepSubmitting := func(work chaostest.Work, period time.Duration) {
		users.Go(func() { r.keepSubmitting(storm, work, period, seed) })
	}
	dice, always := rand.New(rand.NewPCG(seed, 1)), func() bool { return true }
	r.submit(chaostest.Scheduled, dice)
	keepSubmitting(chaostest.Steps, 3*time.Second)
	keepSubmitting(chaostest.Files, 4*time.Second)
	keepSubmitting(chaostest.Batches, 6*time.Second)
	r.playFaults(r.plan.Mixed, func() bool { return true })

	r.await(r.leftOfRelease)
	r.joinFirewalled()
	r.submit(chaostest.Follower, dice)
	keepSubmitting(chaostest.Closing, 5*time.Second)
	keepSubmitting(chaostest.Appending, 14*time.Second)
	keepSubmitting(chaostest.Moving, 7*time.Second)
	keepSubmitting(chaostest.Tended, 8*time.Second)
	keepSubmitting(chaostest.Backup, 9*time.Second)
	keepSubmitting(chaostest.Cards, 10*time.Second)
	keepSubmitting(chaostest.Hungry, 15*time.Second)
	keepSubmitting(chaostest.Picky, 20*time.Second)
	keepSubmitting(chaostest.List, 30*time.Second)
	users.Go(func() { r.keepPrinting(storm, seed) })
	r.playFaults(r.plan.Main, always)

	r.upgradeBeside(r.plan.Upgrading)
	r.playFaults(r.plan.Spare, func() bool { return !chaostest.WorkedEnough(r.lines(0)) })
	r.say(chaostest.Calm, "all", "")
	calm()
	users.Wait()
}

// leftOfRelease says what the cluster still has of the last release, or returns "". The level alone does not tell, because that release may
// have today's.
func (r *chaosRun) leftOfRelease() string {
	v := r.latest()
	for _, n := range v.Nodes {
		if n.Version != todayChaosVersion {
			return fmt.Sprintf("%s runs %s", n.Name, n.Version)
		}
	}
	if v.Level < fsm.Level {
		return fmt.Sprintf("the cluster has level %d, held back by %v", v.Level, v.HeldBackBy)
	}
	return ""
}

// chaosPrograms are the paths of the programs of a run.
type chaosPrograms struct {
	release     string // the last one of a lower level, so that the upgrade raises the level
	today, next string // the same source with two versions, and with testdata/wrongclock.go
	work        string
}

const (
	todayChaosVersion = "999.0.0"
	nextChaosVersion  = "999.0.1"
)

// buildChaosPrograms builds the programs. overlay replaces files of today's source, as in go build -overlay.
func buildChaosPrograms(t *testing.T, overlay map[string]string) chaosPrograms {
	dir := t.TempDir()
	p := chaosPrograms{release: harness.Release(t, harness.NewestBelow(t, fsm.Level)).Exe,
		today: filepath.Join(dir, "today", "lanjobs"), next: filepath.Join(dir, "next", "lanjobs"), work: filepath.Join(dir, "work")}
	root, err := filepath.Abs(repo.Root)
	if err != nil {
		t.Fatal(err)
	}
	config, _, found := repo.Function(t, filepath.Join(root, "cli", "commands", "nodeadmin"), "nodeConfig")
	if !found {
		t.Fatal("testdata/wrongclock.go needs the function nodeConfig in cli/commands/nodeadmin")
	}
	replace := map[string]string{config: filepath.Join(dir, "config.go"),
		filepath.Join(root, "cli", "commands", "nodeadmin", "wrongclock.go"): filepath.Join(root, "testdata", "wrongclock.go")}
	maps.Copy(replace, overlay)
	files, _ := json.Marshal(map[string]map[string]string{"Replace": replace}) // only strings
	if err := cmp.Or(os.WriteFile(filepath.Join(dir, "overlay.json"), files, 0o600),
		os.WriteFile(replace[config], []byte(strings.Replace(repo.ReadText(t, config), "func nodeConfig(", "func trueNodeConfig(", 1)), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, b := range []struct{ exe, version, pkg string }{{p.today, todayChaosVersion, "."}, {p.next, nextChaosVersion, "."}, {p.work, "", "./cli/tests/chaos/work"}} {
		cmd := exec.Command("go", "build", "-buildvcs=false", "-overlay", filepath.Join(dir, "overlay.json"), "-ldflags", "-s -w -X main.version="+b.version, "-o", b.exe, b.pkg)
		cmd.Dir = root
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("go build: %v\n%s", err, out)
		}
	}
	return p
}
