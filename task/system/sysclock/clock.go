package sysclock

import (
	"math/rand/v2"
	"time"

	"lanjobs/task"
)

// New returns the real clock of this machine.
func New() task.Clock { return systemClock{} }

type systemClock struct{}

func (systemClock) Boot() task.Boot      { return task.Boot(bootTime()) }
func (systemClock) Awake() time.Duration { return awakeTime() }
func (systemClock) Wall() time.Time      { return time.Now() }

// phase is the same for all loops of a process, and differs between processes.
var phase = rand.N(time.Minute)

// Phase shifts the ticks of async.Tick.
func (systemClock) Phase() time.Duration { return phase }

func (systemClock) After(d time.Duration) <-chan time.Time { return time.After(d) }

func (systemClock) NewTimer(d time.Duration) task.Timer { return systemTimer{time.NewTimer(d)} }

// systemTimer wraps a Go timer, which stops while the machine sleeps. Code that waits for a deadline must therefore use short timers and
// check the boot clock after each one.
type systemTimer struct{ t *time.Timer }

func (t systemTimer) C() <-chan time.Time        { return t.t.C }
func (t systemTimer) Stop() bool                 { return t.t.Stop() }
func (t systemTimer) Reset(d time.Duration) bool { return t.t.Reset(d) }
