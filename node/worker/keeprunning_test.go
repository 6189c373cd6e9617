package worker

import (
	"testing"
	"time"

	"lanjobs/task"
)

func TestTaskWithOnlyACleanupHandlerSurvivesARestart(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
		n := l.node(1, 1, lasting(3*time.Minute))
		n.r.guard = true
		n.r.heeds = true
		l.runs(n, 1)
		l.confirmed(1)
		n.leaveKeeping(t, KeepUnlessSaving)
		l.sleep(5 * time.Second)
		n.back()
		if kept := n.w.KeptTasks(); kept != 1 {
			t.Errorf("%d tasks are counted", kept)
		}
		l.until(5*time.Minute, "done", l.succeeded(1))
		if n.r.began() != 1 || len(n.r.stopped()) != 0 {
			t.Errorf("%d starts, stops %v", n.r.began(), n.r.stopped())
		}
	})
}

func TestAKeptTaskMovesSoonIfTheRestartFails(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(10*task.Hour))
		n := l.node(1, 1, endless)
		n.r.guard = true
		n.r.heeds = true
		l.runs(n, 1)
		l.confirmed(1)
		n.leaveKeeping(t, KeepUnlessSaving)
		other := l.node(1, 1, endless)
		l.until(70*time.Second, "it runs elsewhere", func() bool { return other.r.began() == 1 })
		if len(n.r.alive()) > 0 {
			t.Error("and still here")
		}
	})
}

func TestRestartStopsATaskThatMaySaveOrIsDownloading(t *testing.T) {
	for name, c := range map[string]struct {
		change        func(*task.StageSpec)
		hasCheckpoint bool
		fetches       bool
	}{
		"a checkpoint":     {hasCheckpoint: true},
		"a download":       {fetches: true},
		"checkpoint_files": {change: func(s *task.StageSpec) { s.CheckpointFiles = []string{} }},
		"checkpoint_every": {change: func(s *task.StageSpec) { s.CheckpointEvery = task.Hour }},
		"on_stop: trust":   {change: func(s *task.StageSpec) { s.OnStop = task.OnStopTrust }},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, l *leaseCluster) {
				l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
				if c.change != nil {
					l.g.look(func() { c.change(&l.g.specs["j1"].Stages[0]) })
				}
				n := l.node(1, 1, endless)
				n.r.heeds = !c.fetches
				n.r.fetches = c.fetches
				l.runs(n, 1)
				l.confirmed(1)
				if c.hasCheckpoint {
					_, err := n.w.tasks.Checkpoint(t.Context(), &n.r.alive()[0].Assignment, task.CheckpointSave{Data: []byte("half")})
					if err != nil {
						t.Fatal(err)
					}
				}
				n.leaveKeeping(t, KeepUnlessSaving)
				if s := l.state(0); s != task.ShardPending {
					t.Errorf("the shard is %s", s)
				}
			})
		})
	}
}
