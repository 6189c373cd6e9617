package runner

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// The workdir lies inside the share, and the system disk has a folder of the same name below the mount point.
func TestNoTaskStartsInAShareThatHasGone(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	b := newTestRunner(t)
	point, err := filepath.EvalSymlinks(t.TempDir()) // a node reports its mount points without links
	if err != nil {
		t.Fatal(err)
	}
	workdir := filepath.Join(point, "project")
	makeWorkdir := func() {
		if err := os.Mkdir(workdir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	makeWorkdir()
	if err := syscall.Mount("share", point, "tmpfs", 0, ""); err != nil {
		t.Skipf("needs the right to mount: %v", err)
	}
	unmount := func() error { return syscall.Unmount(point, syscall.MNT_DETACH) }
	t.Cleanup(func() { _ = unmount() }) // fails if the test has come far enough
	makeWorkdir()
	inShare := func(machine string, missing task.MissingWorkdir) *task.Spec {
		return job(func(s *task.StageSpec) {
			s.Run = "touch result"
			s.Workdir = workdir
			s.MissingWorkdir = missing
			s.WorkdirMounts = []task.WorkdirMount{{Machine: machine, Point: point}}
		})
	}
	if _, exit := b.run(inShare("nas", "")); exit.Outcome.End != task.EndExited {
		t.Fatalf("got %+v while the share is mounted, want the task to run", exit.Outcome)
	}

	first := b.blockQueue()
	queued := b.enqueue(inShare("nas", ""), 1, time.Hour)
	b.untilHanded(queued)
	if err := unmount(); err != nil {
		t.Fatal(err)
	}
	b.r.Stop(first, task.StopCancel, 0)
	if exit := b.exit(queued); !exit.NoSlot {
		t.Errorf("got %+v for a task that was prepared before the unmount, want it to be given back", exit.Outcome)
	}
	for missing, want := range map[task.MissingWorkdir]task.End{"": task.EndStartFailed, task.WorkdirElsewhere: task.EndUnmet} {
		_, exit := b.run(inShare("nas", missing))
		if o := exit.Outcome; o.End != want || !strings.Contains(o.Message, "nothing is mounted on "+point) {
			t.Errorf("missing_workdir %q: got %+v, want %s with the mount point", missing, o, want)
		}
	}
	if exists(filepath.Join(workdir, "result")) {
		t.Error("a task has written to the system disk")
	}
	if _, exit := b.run(inShare("pc", "")); exit.Outcome.End != task.EndExited {
		t.Errorf("got %+v, want the mount of another machine not to count here", exit.Outcome)
	}
}
