package clustertest

import (
	"context"
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/systemtest/tier"
)

// household is a NAS and two Macs.
type household struct {
	*cluster
	nas        *machine
	mini, book *mac
	jobs       []task.JobID
}

const (
	// handOverTime is the longest time for which the NAS may know no leader, while the lead moves.
	handOverTime = 2 * time.Second
	// backWithin is how soon a Mac that is fully awake must be registered again.
	backWithin = time.Second
)

// atHome runs a household, and checks the laws of the night all the time. The Mac mini has --wake auto.
func atHome(t *testing.T, seed int64, prepare, play func(h *household)) {
	t.Helper()
	h := &household{}
	runSeed(t, seed, 3, func(c *cluster) {
		h.cluster, h.mini, h.book = c, newMac(2*seed), newMac(2*seed+1)
		h.mini.wakesForWork = true
		prepare(h)
		places := rand.New(rand.NewSource(seed)).Perm(3) // the first machine founds the cluster, and leads it
		c.macs = map[task.NodeID]*mac{task.NodeID(fmt.Sprint("n", places[0]+1)): h.mini, task.NodeID(fmt.Sprint("n", places[1]+1)): h.book}
	}, func(c *cluster) {
		h.nas = c.machines[slices.IndexFunc(c.machines, func(m *machine) bool { return c.macs[m.id] == nil })]
		c.until(time.Minute, "a Mac mini that may be woken", func() bool { n, _ := c.ledger(h.mini.m.id); return n.Wake.Allowed })
		ctx, stop := context.WithCancel(context.Background())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		for _, x := range c.macs {
			running.Go(func() { x.runSystem(ctx) })
		}
		running.Go(func() { h.watchLaws(ctx) })
		play(h)
		for id, x := range c.macs {
			faults := read(x, &x.faults)
			for _, fault := range faults[:min(len(faults), 3)] {
				t.Errorf("%s: %s", id, fault)
			}
		}
	})
}

func asBought(*household) {}

// watchLaws checks that the NAS has a leader, and that a Mac has a vote or a task only while it is fully awake.
func (h *household) watchLaws(ctx context.Context) {
	led := time.Now()
	for ; ctx.Err() == nil; time.Sleep(500 * time.Millisecond) {
		if h.leader() != nil && h.nas.core.Raft.LeaderID() != "" {
			led = time.Now()
		}
		if time.Since(led) > handOverTime {
			h.t.Errorf("%s: the NAS has no leader", led.Format(time.TimeOnly))
			return
		}
		for id, x := range h.macs {
			// The Mac may go to sleep or wake in this very instant, so its state must hold before and after the look.
			fullWakes, before := read(x, &x.fullWakes), read(x, &x.state)
			votes, works := h.votes(id), x.m.runner.busy()
			x.mu.Lock()
			sleptThroughout := before != fullWake && x.state != fullWake && x.fullWakes == fullWakes
			if sleptThroughout && (votes || works) {
				x.fault("it is not fully awake, but votes: %v, and runs a task: %v", votes, works)
			}
			x.mu.Unlock()
		}
	}
}

func (h *household) votes(id task.NodeID) bool {
	l := h.leader()
	return l != nil && slices.ContainsFunc(l.core.Raft.Servers(), func(s raft.Server) bool { return task.NodeID(s.ID) == id && s.Suffrage == raft.Voter })
}

// wantBack waits until the cluster counts a Mac as awake.
func (h *household) wantBack(x *mac, within time.Duration) {
	h.t.Helper()
	h.until(within, string(x.m.id)+" is back", func() bool { n, _ := h.ledger(x.m.id); return n.Online })
}

func (h *household) submitFor(x *mac) task.JobID {
	return h.submit(fmt.Sprint("j", len(h.jobs)), on(x.m.id, stage("a", 1, task.Minute)))
}

// happen lets one random thing happen.
func (h *household) happen(r *rand.Rand) {
	x := []*mac{h.mini, h.book}[r.Intn(2)]
	switch r.Intn(10) {
	case 0, 1:
		x.closeLid()
	case 2: // both at once
		var lids sync.WaitGroup
		lids.Go(h.mini.closeLid)
		lids.Go(h.book.closeLid)
		lids.Wait()
	case 3: // a short look, or an hour's work
		x.openLid()
		h.wantBack(x, backWithin)
		time.Sleep([]time.Duration{0, 3 * time.Second, 2 * time.Minute}[r.Intn(3)])
		x.closeLid()
	case 4:
		x.openLid()
		h.wantBack(x, backWithin)
	case 5: // the sleep is called off
		x.closeLid()
		x.openLid()
		h.wantBack(x, backWithin)
	case 6:
		if read(x, &x.state) == asleep {
			x.getNewAddress()
		}
	case 7, 8:
		h.jobs = append(h.jobs, h.submitFor(h.mini))
	case 9:
		h.jobs = append(h.jobs, h.submit(fmt.Sprint("j", len(h.jobs)), stage("a", 6, task.Minute)))
	}
}

// wantEachRunOnce checks that a schedule has had one run for each of its times since a moment, and waits until they have succeeded.
func (h *household) wantEachRunOnce(name string, every time.Duration, since, until time.Time) {
	h.t.Helper()
	var want, got []time.Time
	for due := since.Truncate(every).Add(every); due.Before(until); due = due.Add(every) {
		want = append(want, due)
	}
	for _, run := range slices.DeleteFunc(h.runs(name), func(j *fsm.Job) bool { return !time.UnixMilli(j.ScheduledFor).Before(until) }) {
		got = append(got, time.UnixMilli(run.ScheduledFor))
		h.untilDone(run.ID, 10*time.Minute)
	}
	if !slices.EqualFunc(got, want, time.Time.Equal) {
		h.t.Errorf("%s has run for %v, want %v", name, got, want)
	}
}

// A night is an hour long here, and has about as many wakings as a real one.
func TestMacsSleepThroughTheNight(t *testing.T) {
	tier.Slow(t)
	for seed := range int64(tier.Seeds(t, 2)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewSource(seed))
			atHome(t, seed, asBought, func(h *household) {
				anywhere, onMini := schedule.Default(), schedule.Default()
				anywhere.Cron, anywhere.Overlap = "*/6 * * * *", task.OverlapAllow
				onMini.Cron, onMini.Overlap = "*/20 * * * *", task.OverlapAllow
				evening := time.Now()
				h.schedule("anywhere", anywhere, stage("a", 1, task.Minute))
				h.schedule("on-mini", onMini, on(h.mini.m.id, stage("a", 1, task.Minute)))
				time.Sleep(time.Duration(r.Intn(120)) * time.Second)
				h.book.closeLid()
				time.Sleep(time.Duration(r.Intn(120)) * time.Second)
				h.mini.closeLid()
				for time.Since(evening) < time.Hour {
					time.Sleep(time.Duration(r.Int63n(int64(8 * time.Minute))))
					h.happen(r)
				}
				morning := time.Now()
				time.Sleep(5 * time.Second)
				for _, id := range h.jobs {
					h.untilDone(id, 10*time.Minute)
				}
				h.wantEachRunOnce("anywhere", 6*time.Minute, evening, morning)
				h.wantEachRunOnce("on-mini", 20*time.Minute, evening, morning)
				h.book.openLid()
				h.wantBack(h.book, backWithin)
				h.untilDone(h.submitFor(h.book), time.Minute)
			})
		})
	}
}

// Nobody asks for the Macs. Their dark wakes add up to many minutes, and change nothing.
func TestDarkWakesGiveNoVoteAndNoTask(t *testing.T) {
	tier.Slow(t)
	for name, mute := range map[string]bool{"the system answers": false, "pmset fails": true} {
		t.Run(name, func(t *testing.T) {
			atHome(t, 1, func(h *household) { h.book.mute, h.mini.mute = mute, mute }, func(h *household) {
				h.book.closeLid()
				h.mini.closeLid()
				waiting := h.submitFor(h.book)
				time.Sleep(20 * time.Minute)
				if wakes := read(h.book, &h.book.darkWakes); wakes < 2 {
					t.Fatalf("only %d dark wakes", wakes)
				}
				h.book.openLid()
				h.wantBack(h.book, backWithin)
				h.untilDone(waiting, time.Minute)
			})
		})
	}
}

func TestMacWorksAgainIfTheNoticeOfItsWakingIsLost(t *testing.T) {
	for name, c := range map[string]struct{ sleep, within time.Duration }{
		"after a sleep": {time.Minute, 20 * time.Second}, "after a sleep that was called off": {0, 70 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			atHome(t, 1, asBought, func(h *household) {
				h.book.closeLid()
				time.Sleep(c.sleep)
				h.book.change(func() { h.book.deaf = true })
				h.book.openLid()
				h.wantBack(h.book, c.within)
			})
		})
	}
}

func TestWorkWakesAMacFully(t *testing.T) {
	tier.Medium(t)
	for name, c := range map[string]struct {
		state powerState
		moves bool
	}{"from a sleep": {state: asleep}, "from a dark wake": {state: darkWake}, "at a new address": {state: asleep, moves: true}} {
		t.Run(name, func(t *testing.T) {
			atHome(t, 2, asBought, func(h *household) {
				h.mini.closeLid()
				time.Sleep(30 * time.Second)
				h.until(time.Hour, "the state", func() bool { return read(h.mini, &h.mini.state) == c.state })
				time.Sleep(10 * time.Second)
				if c.moves {
					h.mini.getNewAddress()
				}
				id := h.submitFor(h.mini)
				h.wantBack(h.mini, 15*time.Second)
				h.untilDone(id, time.Minute)
				h.until(5*time.Minute, "its next sleep", func() bool { return read(h.mini, &h.mini.state) == asleep })
			})
		})
	}
}

// withClosedMacBook gives a closed MacBook a long job, and calls check after 20 minutes. pace is as in cluster.
func withClosedMacBook(t *testing.T, onSleep task.OnSleep, pace int, check func(c *cluster, book *mac, id task.JobID)) {
	var book *mac
	runWith(t, 2, func(c *cluster) {
		book = newMac(1)
		book.wakesForWork, book.hasLid = true, true
		c.macs = map[task.NodeID]*mac{"n2": book}
	}, func(c *cluster) {
		c.until(time.Minute, "a MacBook that may be woken", func() bool { n, _ := c.ledger("n2"); return n.Wake.Allowed })
		ctx, stop := context.WithCancel(context.Background())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { book.runSystem(ctx) })
		book.closeLid()

		c.pace = pace
		long := on("n2", sleeping("a", 2*slots, task.Minute, onSleep))
		long.Retry = task.DefaultRetry()
		id := c.submit("j1", long)
		time.Sleep(20 * time.Minute)
		check(c, book, id)
	})
}

// A closed MacBook sleeps again before a task gets anywhere. lanjobs soon leaves it alone, and the job succeeds when the lid is opened.
func TestClosedMacBookIsNotWokenOverAndOver(t *testing.T) {
	tier.Medium(t)
	const mostWakes = 2 * task.WakeTries // each call wakes the model twice, since its node still asks to stay awake when the lid puts it to sleep
	const pace = 150                     // the first checkpoint comes after 75 s
	for _, onSleep := range []task.OnSleep{task.OnSleepRelease, task.OnSleepFinish} {
		t.Run(string(onSleep), func(t *testing.T) {
			withClosedMacBook(t, onSleep, pace, func(c *cluster, book *mac, id task.JobID) {
				if wakes := read(book, &book.fullWakes); wakes < task.WakeTries || wakes > mostWakes {
					c.t.Errorf("it was woken %d times, want %d to %d", wakes, task.WakeTries, mostWakes)
				}
				book.openLid()
				c.untilDone(id, 30*time.Minute)
			})
		})
	}
}

// With on_sleep: finish, a task also has the time in which the Mac goes to sleep. If that is enough for a checkpoint, the wakings are not in vain.
func TestClosedMacBookFinishesTasksThatSaveCheckpoints(t *testing.T) {
	tier.Medium(t)
	const pace = 60 // a checkpoint comes every 30 s
	withClosedMacBook(t, task.OnSleepFinish, pace, func(c *cluster, _ *mac, id task.JobID) {
		c.read(func(s *fsm.State) {
			if state := s.Jobs.Get(id).Shard(0, 0).State; state != task.ShardSucceeded {
				c.t.Errorf("the first shard is %v", state)
			}
		})
	})
}

// lanjobs node wake also works without --wake auto, and the Mac then stays awake.
func TestPersonWakesAMacFully(t *testing.T) {
	atHome(t, 2, asBought, func(h *household) {
		h.book.closeLid()
		time.Sleep(30 * time.Second)
		h.book.getMagicPacket()
		h.nas.core.WakeFully(h.book.m.id)
		h.wantBack(h.book, 2*time.Second)
	})
}

// A task with on_sleep: keep goes on while the sleep is slow to begin. In a dark wake it gets no renewal, so its shard moves.
func TestKeptTaskGetsRenewalsOnlyUntilTheSleepBegins(t *testing.T) {
	run(t, 3, func(c *cluster) {
		c.pace = 100
		c.submit("j1", sleeping("a", 1, 30*task.Second, task.OnSleepKeep))
		w := c.busyWorker()
		w.core.Sleep(context.Background(), 4500*time.Millisecond)
		time.Sleep(time.Minute)
		if _, held := c.ledger(w.id); held != 1 {
			t.Error("the lease has ended before the sleep")
		}
		wake := w.suspend()
		time.Sleep(2 * time.Second)
		wake()
		time.Sleep(time.Minute)
		if _, held := c.ledger(w.id); held != 0 {
			t.Error("the lease is renewed in a dark wake")
		}
		w.core.Woke()
	})
}
