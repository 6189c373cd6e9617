package leader

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// sleepyClock is the clock of a machine that can sleep, and whose time of day can be set.
type sleepyClock struct {
	bubbleClock
	slept, offset atomic.Int64
}

func (c *sleepyClock) Boot() task.Boot { return c.bubbleClock.Boot() + task.Boot(c.slept.Load()) }
func (c *sleepyClock) Wall() time.Time {
	return time.Now().Add(time.Duration(c.slept.Load() + c.offset.Load()))
}

func (o *office) must(c fsm.Command) {
	o.t.Helper()
	if err := fsm.ErrorOf(o.l.Propose(context.Background(), c)); err != nil {
		o.t.Fatal(err)
	}
}

func TestTokenLastsAnHourWhateverHappensToLeaders(t *testing.T) {
	const hour, day = time.Hour, 24 * time.Hour
	restart := func(o *office, off, setClock time.Duration) {
		o.end()
		time.Sleep(off)
		o.clock.offset.Add(int64(setClock))
		o.begin()
	}
	for _, c := range []struct {
		name   string
		admits bool
		play   func(*office)
	}{
		{"idle", true, func(*office) { time.Sleep(59 * time.Minute) }},
		{"idle too long", false, func(*office) { time.Sleep(hour) }},
		{"crashes", true, func(o *office) {
			for range 5 {
				time.Sleep(10 * time.Minute)
				restart(o, time.Minute, 0)
			}
		}},
		{"too many crashes", false, func(o *office) {
			for range 6 {
				time.Sleep(10 * time.Minute)
				restart(o, time.Second, 0)
			}
		}},
		{"expired, then a leader whose clock is behind", false, func(o *office) { time.Sleep(hour + time.Second); restart(o, 0, -day) }},
		{"a night without a leader", false, func(o *office) { restart(o, day, 0) }},
		{"that night, then the clock is set back", false, func(o *office) { restart(o, day, 0); time.Sleep(time.Second); restart(o, 0, -day) }},
		{"a short sleep", true, func(o *office) { o.clock.slept.Add(int64(hour / 2)); time.Sleep(29 * time.Minute) }},
		{"a long sleep", false, func(o *office) { o.clock.slept.Add(int64(hour)) }},
		{"the clock is set ahead", true, func(o *office) { o.clock.offset.Add(int64(day)); time.Sleep(time.Minute) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			lead(t, func(o *office) {
				o.clock.slept.Add(int64(day)) // what happened before the token does not count
				o.must(&fsm.CreateToken{ID: "t", Hash: []byte("h"), TTL: task.Hour, Uses: 1, Role: fsm.RoleViewer})
				c.play(o)
				r, err := o.l.Propose(context.Background(), &fsm.AdmitClient{TokenHash: []byte("h"), ID: "c", Key: []byte("k")})
				if err != nil || (r.Err == nil) != c.admits {
					t.Fatalf("want admitted=%v, got %v, %v", c.admits, r.Err, err)
				}
			})
		})
	}
}

func TestIdleLeaderDeletesOldJobs(t *testing.T) {
	tier.Slow(t)
	const day = 24 * time.Hour
	for name, pass := range map[string]func(*office){
		"one term": func(*office) { time.Sleep(day / 2) },
		"switched off twice a day": func(o *office) {
			time.Sleep(day / 2)
			o.l.Pause(context.Background())
			o.end()
			o.begin()
		},
		"crashes every other day": func(o *office) {
			time.Sleep(day + time.Minute)
			o.end()
			o.begin()
		},
	} {
		t.Run(name, func(t *testing.T) {
			lead(t, func(o *office) {
				id := o.submitKept(1, 2*task.Day+task.Hour)
				o.must(&fsm.CancelJob{Job: id})
				stored := func() (found bool) {
					o.log.Read(func(s *fsm.State) { found = s.Jobs.Get(id) != nil })
					return found
				}
				if pass(o); !stored() {
					t.Fatal("the job was deleted too early")
				}
				for range 4 {
					pass(o)
				}
				if stored() {
					t.Fatal("the job is still there")
				}
			})
		})
	}
}
