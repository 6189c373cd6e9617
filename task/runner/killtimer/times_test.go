package killtimer

import (
	"testing"
	"time"

	"lanjobs/task"
)

func second(n float64) task.Boot { return task.Boot(n * float64(time.Second)) }

func TestTimesFollowTheFirstAndTheLastLease(t *testing.T) {
	short := task.Deadlines{Term: second(10), Kill: second(12), End: second(12.5)}
	long := task.Deadlines{Term: second(100), Kill: second(110), End: second(112.5)}
	for now, continues := range map[task.Boot]task.Boot{
		second(1):     second(9.75),
		second(9.75):  second(11.75), // the guard may be stopped again during the grace period
		second(11.75): second(12),
	} {
		want := Times{Continue: continues, First: second(12.5), Last: second(113)}
		for _, got := range []Times{Times{}.With(short, now).With(long, now), Times{}.With(long, now).With(short, now)} {
			if got != want {
				t.Errorf("at %d: %+v, want %+v", now, got, want)
			}
		}
	}
}

func TestManyShortTasksRarelyMoveATimer(t *testing.T) {
	var times Times
	moves := 0
	for now := second(1); now < second(3); now = now.Add(time.Millisecond) {
		next := times.With(task.DefaultLease(task.DefaultTTL).HolderDeadlines(now, task.AssignTTL), now)
		if next != times {
			moves++
		}
		times = next
	}
	if moves != 2 {
		t.Errorf("2000 tasks in 2 seconds moved the timers %d times", moves)
	}
}
