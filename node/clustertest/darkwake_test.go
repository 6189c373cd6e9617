package clustertest

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// waking is a packet that has woken a Mac.
type waking struct {
	at   time.Time
	from task.NodeID
	what string
}

// wakings lists the dark wakes of a Mac in a home.
type wakings struct {
	mu   sync.Mutex
	list []waking
}

func (w *wakings) add(x waking) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list = append(w.list, x)
}

func (w *wakings) all() []waking {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.list)
}

// sleepLightly suspends a Mac. Each packet for its port causes a dark wake, in which the node runs but is not told of a waking. A broadcast
// causes none. See the type mac for the sources.
func (r *resident) sleepLightly() (end func()) {
	packets := make(chan waking, 1)
	r.host.OnDisturbance(func(from task.NodeID, what string) {
		select {
		case packets <- waking{time.Now(), from, what}:
		default:
		}
	})
	ended := make(chan struct{})
	var night sync.WaitGroup
	resume := r.suspend()
	night.Go(func() {
		for {
			select {
			case packet := <-packets:
				r.wakings.add(packet)
			case <-ended:
				resume()
				return
			}
			resume()
			select {
			case <-time.After(darkWakeTime):
			case <-ended:
				return
			}
			for len(packets) > 0 { // those that came together with the first
				<-packets
			}
			resume = r.suspend()
		}
	})
	return func() {
		close(ended)
		night.Wait()
	}
}

// lastResortGap is the least time between two dials to a sleeper for which there is no other reason.
const lastResortGap = 13*time.Minute + 30*time.Second

// mustSleepWell checks the wakings of a Mac that has slept since some time. Each excuse allows one waking in the minute after it.
func (r *resident) mustSleepWell(since time.Time, excuses []time.Time) {
	h := r.home
	lastTry, lastResort := since, since
	for _, w := range r.wakings.all() {
		what := fmt.Sprintf("at %.1fs, %s from %v wakes the Mac", w.at.Sub(h.began).Seconds(), w.what, h.named(w.from))
		excuse := slices.IndexFunc(excuses, func(at time.Time) bool { return !w.at.Before(at) && w.at.Sub(at) <= togetherWithin })
		switch {
		case w.at.Sub(lastTry) > lastResortWithin:
			h.t.Errorf("%s, and nobody has tried it for %s", what, w.at.Sub(lastTry))
		case excuse >= 0:
			excuses = slices.Delete(excuses, excuse, excuse+1)
		case w.at.Sub(lastResort) < lastResortGap:
			h.t.Errorf("%s, only %s after its sleep or the last resort", what, w.at.Sub(lastResort))
		default:
			lastResort = w.at
		}
		lastTry = w.at
	}
	if time.Since(lastTry) > lastResortWithin {
		h.t.Errorf("nobody has tried the Mac for the last %s", time.Since(lastTry))
	}
}

// On a plain LAN, only the last resort wakes a Mac, and once a node that starts, joins or gets a new address. The first machine stays awake.
func TestMacOnAPlainLANIsWokenOnlyAsALastResort(t *testing.T) {
	tier.Slow(t)
	for _, size := range []int{2, 4, 12} {
		t.Run(fmt.Sprint(size, " machines"), func(t *testing.T) {
			t.Parallel()
			inHome(t, tier.FirstSeed(), setup{}, func(h *home, nas *resident) {
				mac := h.joinAll(nas, 1, setup{mac: true})[0]
				others := h.joinAll(nas, size-2, setup{})
				h.settle()
				mac.sleep()
				since := time.Now()
				time.Sleep(lastResortWithin + time.Minute)

				var excuses []time.Time
				happen := func(event func()) {
					event()
					h.mustAllBeOneCluster(togetherWithin)
					time.Sleep(time.Until(h.lastEvent.Add(90 * time.Second)))
				}
				excused := func(event func()) {
					excuses = append(excuses, time.Now())
					happen(event)
				}
				excused(nas.restart)
				excused(func() { nas.move(mainNetwork) })
				excused(func() { others = append(others, h.join(nas, setup{})) })
				pc := others[0]
				happen(pc.sleep)
				happen(pc.wake)
				happen(pc.sleepWithoutNotice)
				happen(pc.wake)
				excused(pc.restart)
				excused(func() { pc.move(mainNetwork) })
				time.Sleep(lastResortWithin + time.Minute)

				mac.mustSleepWell(since, excuses)
				mac.wake()
				h.mustAllBeOneCluster(togetherWithin)
			})
		})
	}
}
