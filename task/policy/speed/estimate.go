package speed

import (
	"math"

	"lanjobs/task"
)

// Estimate says how long the shards of one stage take.
type Estimate struct {
	book   Book
	key    Key
	record *Record
	now    task.Millis
}

// Estimate returns the estimate for a stage. now is the cluster uptime. Unknown work is assumed to use the given threads, and to
// need about a second for each unit of size on the fastest machine.
func (b Book) Estimate(key Key, threads float64, now task.Millis) Estimate {
	r := b.closest(key)
	if r == nil {
		r = &Record{Slope: 1, Busy: 1, Threads: threads}
		for _, m := range b.Machines {
			r.Power = max(r.Power, b.power(m.Node, threads))
		}
	}
	return Estimate{b, key, r, now}
}

// spareCores is the exponent with which further cores speed up unknown work, in case it has more threads than guessed. It is so small
// that it decides only between machines with about equal cores.
const spareCores = 0.15

// Timed reports whether an attempt of the work was measured. If not, only the ratios of the estimate's times have a meaning.
func (e Estimate) Timed() bool { return len(e.record.Samples) > 0 }

// Results returns the expected bytes of a shard's results.
func (e Estimate) Results() float64 { return e.record.Results }

// Age returns the time since the work was last measured on a machine. ok is false if it never was.
func (e Estimate) Age(node task.NodeID) (age task.Millis, ok bool) {
	if s := e.record.sample(node); s != nil {
		return e.now - s.At, true
	}
	return 0, false
}

func (e Estimate) lag(node task.NodeID) float64 {
	if s := e.record.sample(node); s != nil {
		return s.Lag * s.freshness(e.now)
	}
	return e.book.usualLag(node, e.now)
}

// Pace is the speed of one machine for one stage.
type Pace struct {
	// Load is the fraction of the machine's CPU that one task uses if it runs alone. Tasks whose loads add up to more than 1 slow each
	// other down.
	Load float64

	unit, slope float64
}

// On returns the pace of a machine.
func (e Estimate) On(node task.NodeID) Pace {
	r, cores := e.record, e.book.cores(node)
	predicted := r.predicted(e.book.power, node)
	busy := 1 - (1-r.Busy)/math.Exp(predicted)
	used := busy * min(r.Threads, cores)
	if s := r.sample(node); s != nil && s.Attempts > 0 {
		used = s.Cores
	}
	if !e.Timed() && cores > r.Threads && !math.IsInf(cores, 1) {
		predicted -= spareCores * math.Log(cores/r.Threads)
	}
	return Pace{Load: min(used/cores, 1), unit: math.Exp(r.Level + predicted + e.lag(node)), slope: r.Slope}
}

// Seconds returns how long a shard of a size takes if it runs alone.
func (p Pace) Seconds(size float64) float64 { return p.unit * math.Pow(size, p.slope) }
