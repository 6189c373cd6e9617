//go:build unix

package runner

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/runner/sent"
	"lanjobs/task/system/systemtest/tier"
)

// shop is a workdir that several machines share. Its jobs send the file price.sql.
type shop struct {
	*testing.T
	dir      string
	machines []*testRunner
	stored   []sent.Jobs // it changes only while no task starts
}

func newShop(t *testing.T, machines int, change ...func(*Config)) *shop {
	s := &shop{T: t, dir: t.TempDir()}
	knowsJobs := func(c *Config) { c.JobsWithWorkdirs = func() []sent.Jobs { return s.stored } }
	for range machines {
		s.machines = append(s.machines, newTestRunner(t, append(change, knowsJobs)...))
	}
	return s
}

func (s *shop) job(text, script string) *task.Spec {
	spec := job(func(st *task.StageSpec) { st.Run, st.Workdir = script, s.dir })
	spec.Files = []task.File{{Name: "price.sql", Mode: 0o644, Data: []byte(text)}}
	return spec
}

// store makes the machines know a job that was submitted a second ago. The kernel dates files by a clock that may lag behind.
func (s *shop) store(spec *task.Spec) (submitted time.Time) {
	submitted = time.Now().Add(-time.Second)
	s.stored = append(s.stored, sent.Jobs{Spec: spec, From: submitted})
	return submitted
}

// run runs a job, and returns what its task has on standard error.
func (s *shop) run(b *testRunner, spec *task.Spec) string {
	s.Helper()
	x, exit := b.run(spec)
	if exit.Outcome.End != task.EndExited || exit.Outcome.ExitCode != 0 {
		s.Fatalf("%+v", exit.Outcome)
	}
	return b.log(x, "stderr")
}

func (s *shop) save(text string) {
	s.Helper()
	path := filepath.Join(s.dir, "price.sql")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		s.Fatal(err)
	}
}

// kept returns the texts of all kept files.
func (s *shop) kept() (texts []string) {
	store := os.DirFS(filepath.Join(s.dir, replaced.DirName))
	_ = fs.WalkDir(store, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			text, _ := fs.ReadFile(store, name)
			texts = append(texts, string(text))
		}
		return nil
	})
	slices.Sort(texts)
	return texts
}

func (s *shop) wantKept(want ...string) {
	s.Helper()
	if got := s.kept(); !slices.Equal(got, want) {
		s.Fatalf("kept %q, want %q", got, want)
	}
}

// Jobs with new and old versions run on two machines, a user edits the file between them, and some jobs edit it themselves.
func TestWorkdirKeepsEachFileOfTheUserOnceAndNoneThatWasSent(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 4))
			s := newShop(t, 1+int(seed%2))
			var users []string
			for step := range 20 {
				mine := ""
				if random.IntN(4) == 0 {
					mine = fmt.Sprint("mine ", random.IntN(4))
					s.save(mine)
					users = append(users, mine)
				}
				spec := s.job(fmt.Sprint("sent ", random.IntN(3)), "true")
				if seed > 0 && random.IntN(2) == 0 {
					spec.Name, spec.Stages[0].Run = "edits", fmt.Sprintf("echo task %d > price.sql", step)
				}
				if len(s.machines) > 1 { // a single machine needs no stored job
					s.store(spec)
				}
				said := s.run(s.machines[random.IntN(len(s.machines))], spec)
				if mine != "" && !strings.Contains(said, replaced.DirName) {
					t.Fatalf("step %d: the user is told %q", step, said)
				}
				s.checkKept(users)
			}
		})
	}
}

// checkKept fails unless each of the user's texts is kept once, and beside them only edits of tasks.
func (s *shop) checkKept(users []string) {
	s.Helper()
	all := s.kept()
	others := slices.DeleteFunc(slices.Clone(all), func(text string) bool { return strings.HasPrefix(text, "task") })
	want := slices.Compact(slices.Sorted(slices.Values(users)))
	if !slices.Equal(others, want) {
		s.Fatalf("kept %q; the user has written %q", all, want)
	}
}

func TestJobThatSendsNewVersionsLeavesOnlyItsFile(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	s := newShop(t, 1)
	for _, text := range []string{"10", "20", "30"} {
		if said := s.run(s.machines[0], s.job(text, "ls -A >&2")); said != "price.sql\n" {
			t.Errorf("the task has found %q", said)
		}
	}
}

func TestFileOfAStoredJobIsTheUsersIfTheJobHasFoundItThere(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	for _, mode := range []uint32{0o644, 0o755} { // with another mode, the job writes the same content anew
		s := newShop(t, 1)
		b := s.machines[0]
		s.save("edited")
		saved := time.Now().Add(-time.Minute)
		if err := os.Chtimes(filepath.Join(s.dir, "price.sql"), saved, saved); err != nil {
			t.Fatal(err)
		}
		tried := s.job("edited", "true")
		tried.Files[0].Mode = mode
		s.store(tried)
		s.run(b, tried)
		s.run(b, s.job("scheduled", "true"))
		s.wantKept("edited")
	}
}

func TestFileThatAnEarlierReleaseHasSentIsNotKept(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	s := newShop(t, 1)
	submitted := s.store(s.job("10", "true"))
	s.save("10")
	lagging := submitted.Add(-5 * time.Millisecond) // as if the file had been sent in the same tick of the kernel's clock
	err := os.Chtimes(filepath.Join(s.dir, "price.sql"), lagging, lagging)
	if err != nil {
		t.Fatal(err)
	}
	s.run(s.machines[0], s.job("20", "true"))
	s.wantKept()
}

func TestFileThatARunWithoutANodeHasSentIsNotKept(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	s := newShop(t, 1)
	s.run(s.machines[0], s.job("10", "true"))
	node := newTestRunner(t, func(c *Config) { c.Siblings = func() []string { return []string{s.machines[0].cfg.Dir} } })
	s.run(node, s.job("20", "true"))
	s.wantKept()
}

// The task stands in for a person who saves the file while it runs.
func TestEachEditDuringATaskIsKept(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	s := newShop(t, 1)
	for _, script := range []string{"printf monday > price.sql", "printf friday > price.sql", "true"} {
		s.run(s.machines[0], s.job("sent", script))
	}
	s.wantKept("friday", "monday")
}

func TestProcessOfAnotherUserKeepsTheFilesOfItsWorkdir(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	nobody, _ := asRoot(t)
	s := newShop(t, 1, func(c *Config) { c.RunAs = nobody.Name })
	for _, dir := range []string{filepath.Dir(s.dir), s.dir} {
		if err := os.Chmod(dir, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(s.dir, "price.sql"), []byte("of root"), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, script := range []string{"true", "true", "printf first > price.sql", "printf second > price.sql", "true"} {
		s.run(s.machines[0], s.job(fmt.Sprint(i), script))
	}
	s.wantKept("first", "of root", "second")
	info, err := os.Stat(filepath.Join(s.dir, replaced.DirName))
	if err != nil || !nobody.Owner().Owns(info) {
		t.Errorf("the folder is not the user's: %v", err)
	}
}
