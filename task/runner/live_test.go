//go:build unix

package runner

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

// live returns the facts of one attempt.
func (b *testRunner) live(x task.ExecutionID) task.Live {
	b.tb.Helper()
	const unknown = 1 << 40
	all := b.r.Live(b.tb.Context(), []task.Fence{unknown, x.Fence()})
	if len(all) != 1 {
		b.tb.Fatalf("the facts of %s: %+v", x, all)
	}
	return all[0]
}

func TestLiveFactsNameTheProcessAndItsFolder(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	talks := b.start(script(`echo $$ "$PWD"; exec sleep 600`), far())
	silent := b.start(command("sleep", "600"), far())
	b.until("both run, and one has printed", func() bool { return b.live(talks).HasOutput && b.live(silent).Pid != 0 })

	live := b.live(talks)
	pid, folder, _ := strings.Cut(strings.TrimSpace(b.log(talks, "stdout")), " ")
	isSameFolder := filepath.Base(filepath.Dir(folder)) == filepath.Base(filepath.Dir(live.Folder)) && filepath.Base(folder) == filepath.Base(live.Folder)
	if live.Phase != task.PhaseRunning || fmt.Sprint(live.Pid) != pid || !isSameFolder || live.Memory == 0 {
		t.Errorf("%+v is not process %s in %s", live, pid, folder)
	}
	if b.live(silent).HasOutput {
		t.Error("a silent task has output")
	}
	if b.r.Freeze(talks) && b.live(talks).Phase != task.PhaseFrozen {
		t.Errorf("a frozen task: %+v", b.live(talks))
	}
	b.r.KillAll()
	b.exit(silent)
	b.exit(talks)
	if live := b.live(talks); live.Phase != task.PhaseFinishing || live.Pid != 0 || live.Memory != 0 {
		t.Errorf("an ended task: %+v", live)
	}
}

func TestLiveMemoryHasAllProcessesOfOneTask(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	const large = 40 << 20
	// dd fills its buffer, and then waits for a reader that never reads.
	holds := fmt.Sprintf("dd if=/dev/zero bs=%d count=1 2>/dev/null | sleep 600", large)
	scripts := map[string]string{"a child": holds, "an orphan": "(" + holds + " &); sleep 600"}
	if _, err := os.Stat("/usr/bin/setsid"); err == nil && runtime.GOOS == "linux" {
		scripts["a daemon"] = "(setsid sh -c '" + holds + "' &); sleep 600"
	}
	b := newTestRunner(t)
	small := b.start(command("sleep", "600"), far())
	started := []task.ExecutionID{small}
	for name, text := range scripts {
		x := b.start(script(text), far())
		started = append(started, x)
		b.until("the memory of "+name+" counts", func() bool { return b.live(x).Memory >= large })
	}
	if memory := b.live(small).Memory; memory >= large {
		t.Errorf("sleep has %d bytes", memory)
	}
	b.r.KillAll()
	for _, x := range started {
		b.exit(x)
	}
}

func TestATaskThatFetchesSaysSo(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	var b *testRunner
	b = newTestRunner(t, func(c *Config) {
		c.Carrier = &carrier{fetch: func(ctx context.Context, w *workspace.Workspace) error {
			want := task.Live{Fence: w.Fence, Phase: task.PhasePreparing}
			if all := b.r.Live(ctx, []task.Fence{w.Fence}); len(all) != 1 || all[0] != want {
				t.Errorf("%+v", all)
			}
			return workspace.End(task.EndMoved, 0, "")
		}}
	})
	b.run(leaving("out", "touch out"))
}
