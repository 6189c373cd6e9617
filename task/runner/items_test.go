//go:build unix

package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func (f *fakeBackend) Next(_ context.Context, _ *task.Assignment, step task.Step) (task.Handout, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.steps = append(f.steps, fmt.Sprint(step.Position, task.Map(step.Results, func(f task.File) string { return f.Name }), step.Outputs))
	return task.Handout{Range: f.rng, Item: itemAt(step.Position)}, f.reach()
}

func itemAt(position int64) string { return fmt.Sprintf("in/sub/%d x.wav", position) }

// startBatch starts a task that has the items 0 to 2.
func (b *testRunner) startBatch(change func(*task.StageSpec)) task.ExecutionID {
	a := b.assignment()
	a.Range = &task.ShardRange{End: 3}
	b.backend.set(func(f *fakeBackend) { f.rng, f.steps = *a.Range, nil })
	return b.startAs(a, job(func(s *task.StageSpec) { s.Size = 3; change(s) }), far())
}

func eachItem(body string) string { return `while f=$(lanjobs task next); do ` + body + `; done` }

func TestRepeatedRequestSkipsNoItem(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	x := b.startBatch(func(s *task.StageSpec) { s.Run = "sleep 600" })
	ask := b.ask(x)
	next := func(request string, wantStatus int, want string) {
		t.Helper()
		if status, got, _ := ask("POST", "next", "", task.HeaderRequestID, request); status != wantStatus || status == 200 && got != want {
			t.Errorf("request %q: %d %q, want %d %q", request, status, got, wantStatus, want)
		}
	}
	next("a", 200, itemAt(0))
	next("a", 200, itemAt(0))
	b.backend.set(func(f *fakeBackend) { f.noLeader = 1 })
	next("", 503, "")
	next("b", 200, itemAt(1))
	b.until("its guard has begun it", func() bool { return len(marked(b.cfg.Dir, x)) > 0 })
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.open()
	next("b", 200, itemAt(1))
	b.backend.set(func(f *fakeBackend) { f.rng.End = 2 }) // another machine has taken over the rest
	next("c", 204, "")
	next("d", 204, "")
	if got := strings.Join(b.backend.steps, ", "); got != "0 [] [], 1 [] [], 1 [] [], 2 [] []" {
		t.Errorf("the leader was asked for %s", got)
	}
	b.r.Stop(x, task.StopCancel, 0)
	b.exit(x)
}

func TestBatchSucceedsOnlyWithAllItems(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
	for _, c := range []struct {
		script, results string
		end             task.End
		message         string
	}{
		{eachItem("true"), "", task.EndExited, ""},
		{"true", "", task.EndBadResults, "never asked"},
		{eachItem("break"), "", task.EndBadResults, "items were left"},
		{eachItem("touch 0.txt; break") + "; " + eachItem("true"), "*.txt", task.EndBadResults, "no file that is new"},
		{eachItem(`touch "$(basename "$f" .wav).txt"`), "${LANJOBS_ITEM_STEM}.txt", task.EndExited, ""},
		{eachItem(`touch "0 x.txt"`), "${LANJOBS_ITEM_STEM}.txt", task.EndBadResults, `"1 x.txt" matches no file`},
		{eachItem(`echo nonsense >> "$LANJOBS_OUTPUT"`), "", task.EndBadResults, "is not name=value"},
	} {
		x := b.startBatch(func(s *task.StageSpec) { s.Run, s.Results = c.script, strings.Fields(c.results) })
		if o := b.exit(x).Outcome; o.End != c.end || o.ExitCode != 0 || !strings.Contains(o.Message, c.message) {
			t.Errorf("%s: %+v", c.script, o)
		}
	}
	if _, e := b.run(script(eachItem("true"))); e.Outcome.End != task.EndBadResults || !strings.Contains(e.Outcome.Message, "add size to shards") {
		t.Errorf("without size: %+v", e.Outcome)
	}
}

func TestBatchThatIsToldToStopFinishesItsItemAndMoves(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	x := b.startBatch(func(s *task.StageSpec) {
		s.Run = `trap "" TERM; ` + eachItem(`echo "$f"; until [ -e "$LANJOBS_STOP" ]; do sleep 0.01; done`)
	})
	b.until("it has an item", func() bool { return b.log(x, "") != "" })
	b.r.Stop(x, task.StopDrain, task.Hour)
	if o := b.exit(x).Outcome; o.End != task.EndDrained || b.log(x, "") != itemAt(0)+"\n" || len(b.backend.steps) != 2 {
		t.Errorf("%+v, printed %q, steps %q", o, b.log(x, ""), b.backend.steps)
	}
}

// forEveryUser returns a copy of a program that other users may run.
func forEveryUser(t *testing.T, exe string) string {
	dir := systemtest.SocketDir(t)
	// cp writes the file, because a process that another test forks meanwhile would inherit it open, and then it could not be started.
	if err := errors.Join(os.Chmod(dir, 0o755), exec.Command("cp", exe, dir+"/lanjobs").Run(), os.Chmod(dir+"/lanjobs", 0o755)); err != nil {
		t.Fatal(err)
	}
	return dir + "/lanjobs"
}

func TestFilesOfItemsComeAndGoOneByOne(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	for _, user := range []string{"", "nobody"} {
		t.Run(user, func(t *testing.T) {
			if user != "" {
				asRoot(t)
			}
			var last []task.File
			b := newTestRunner(t, func(c *Config) {
				c.Exe = forEveryUser(t, c.Exe)
				c.RunAs, c.Carrier = user, &carrier{save: func(_ context.Context, files []task.File) error { last = files; return nil },
					fetch: func(_ context.Context, w *workspace.Workspace) error {
						if w.OnlyItem == nil {
							return nil
						}
						path, _ := w.Place(itemAt(*w.OnlyItem))
						_ = os.WriteFile(path, fmt.Append(nil, *w.OnlyItem), 0o600)
						return w.Owner.Give(path)
					}}
			})
			x := b.startBatch(func(s *task.StageSpec) {
				s.Run = eachItem(`n=$(cat in/sub/*); echo $n; touch $n.txt; echo "n=$n" >> "$LANJOBS_OUTPUT"`)
				s.Results, s.ItemFiles = []string{"*.txt"}, make([]task.File, 3)
			})
			e := b.exit(x)
			got := fmt.Sprintf("%s %q %q %s %v", e.Outcome, b.log(x, ""), b.backend.steps, task.ShowFiles(last), e.Outputs)
			if want := `exit 0 "0\n1\n2\n" ["0 [] []" "1 [0.txt] [{n 0}]" "2 [1.txt] [{n 1}]"] 2.txt [{n 2}]`; got != want {
				t.Errorf("%s\nwant %s", got, want)
			}
		})
	}
}

func TestItemWhoseFileIsAwayIsGivenBack(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t, func(c *Config) {
		c.Carrier = &carrier{fetch: func(_ context.Context, w *workspace.Workspace) error {
			if w.OnlyItem != nil && *w.OnlyItem == 2 {
				return workspace.End(task.EndNoFile, task.Minute, "away")
			}
			if w.OnlyItem == nil {
				return nil
			}
			path, _ := w.Place(itemAt(*w.OnlyItem))
			return os.WriteFile(path, nil, 0o600)
		}}
	})
	x := b.startBatch(func(s *task.StageSpec) { s.Run, s.ItemFiles = eachItem("true"), make([]task.File, 3) })
	if o := b.exit(x).Outcome; o.End != task.EndNoFile || o.Wait != task.Minute {
		t.Errorf("%+v", o)
	}
}
