//go:build unix

package runner

import (
	"context"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

// fixedRoom is a Room whose answers never change.
type fixedRoom struct {
	free int64
	more bool
}

func (r fixedRoom) Free() (int64, int64, error)                        { return r.free, 2, nil }
func (fixedRoom) Evict(context.Context) bool                           { return false }
func (fixedRoom) Refused(task.Fence) bool                              { return false }
func (r fixedRoom) Overflowed(context.Context, task.Fence, int64) bool { return r.more }
func (fixedRoom) Release(task.Fence)                                   {}

func TestFullDiskIsTheFaultOfTheMachine(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	for _, c := range []struct {
		script string
		room   fixedRoom
		danger bool
		end    task.End
		lacks  task.NeedKind
	}{
		{script: "echo text > x; exit 1", end: task.EndExited, lacks: task.NeedDisk},
		{script: "echo text > x; exit 1", room: fixedRoom{more: true}, end: task.EndDrained},
		{script: "echo text > x; sleep 600", danger: true, end: task.EndSignal, lacks: task.NeedDisk},
		{script: "echo text > x", end: task.EndExited},
		{script: "exit 1", end: task.EndExited},
		{script: "echo No space left on device; exit 1", room: fixedRoom{free: 1 << 30}, end: task.EndExited}, // another disk
	} {
		b := newTestRunner(t, func(cfg *Config) { cfg.Room, cfg.LedgerInDanger = c.room, func() bool { return c.danger } })
		if _, e := b.run(job(func(s *task.StageSpec) { s.Run = c.script })); e.Outcome.End != c.end || e.Outcome.Lacks.Kind != c.lacks {
			t.Errorf("%+v: %+v", c, e.Outcome)
		}
	}
}

func TestAttemptThatCannotBePreparedWaitsForRoom(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t, func(cfg *Config) {
		cfg.Room, cfg.LedgerInDanger = fixedRoom{}, func() bool { return false }
		cfg.Carrier = &carrier{fetch: func(context.Context, *workspace.Workspace) error { return syscall.ENOSPC }}
	})
	if _, e := b.run(leaving("out", "true")); e.Outcome.End != task.EndNoRoom {
		t.Errorf("%+v", e.Outcome)
	}
}
