package host

import (
	"runtime"
	"sync"
	"time"
)

const (
	// sliceSteps makes a slice take about 0.1 ms on a desktop. Some slices then run without interruption, also under load or a CPU quota.
	sliceSteps = 20_000
	// A probe ends after mostSlices, or after probeFor if it has leastSlices.
	leastSlices = 20
	mostSlices  = 400
	probeFor    = 20 * time.Millisecond
	// firstRepeat is the time until the second probe. Each further one waits four times as long.
	firstRepeat = 15 * time.Second
)

// coreProbe knows the speed of one core. It keeps the best of several probes, because the first may meet a core that is saving power, or
// whose other hardware thread is busy.
type coreProbe struct {
	measure func() int
	first   sync.WaitGroup

	mu         sync.Mutex
	best       int
	next, wait time.Duration
}

// startCoreProbe runs the first probe in the background, beside the rest of the node's start.
func startCoreProbe(now time.Duration, measure func() int) *coreProbe {
	p := &coreProbe{measure: measure, next: now + firstRepeat, wait: firstRepeat}
	p.first.Go(p.run)
	return p
}

func (p *coreProbe) run() {
	speed := p.measure()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.best = max(p.best, speed)
}

// speed returns task.Probe.Core. It waits only for the first probe.
func (p *coreProbe) speed(now time.Duration) int {
	p.first.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	if now >= p.next {
		p.wait *= 4
		p.next = now + p.wait
		go p.run()
	}
	return p.best
}

// measureCore returns how many slices a core computes in a second, judged by the fastest one. It returns 0 if the clock stands still.
func measureCore(now func() time.Duration) (best int) {
	w := &workload{seed: 1}
	end := now() + probeFor
	for i := range mostSlices {
		began := now()
		if i >= leastSlices && began >= end {
			break
		}
		w.slice()
		if took := now() - began; took > 0 {
			best = max(best, int(time.Second/took))
		}
	}
	runtime.KeepAlive(w)
	return best
}

// workload mixes integer arithmetic, floating point and memory access. Machines of different versions compare their results, so it must
// not change.
type workload struct {
	table [1 << 12]uint32
	seed  uint32
	mean  float64
}

func (w *workload) slice() {
	const size = uint32(len(w.table))
	x, mean := w.seed, w.mean
	for i := range uint32(sliceSteps) {
		x = x*2654435761 + i
		x ^= x >> 15
		x += w.table[x%size]
		w.table[i%size] = x
		mean = mean*0.75 + float64(int32(x))
	}
	w.seed, w.mean = x, mean
}
