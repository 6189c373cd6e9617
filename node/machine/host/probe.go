package host

import (
	"context"
	"hash/crc32"
	"runtime"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/reading"
)

const (
	// How long each of the two measurements takes. The first probe is short, because the node's registration waits for it.
	firstLength  = 10 * time.Millisecond
	repeatLength = 30 * time.Millisecond
	// firstRepeat is the time until the second probe. Each further one waits four times as long.
	firstRepeat = 15 * time.Second
)

// cpuProbe knows the speed of the CPU. It keeps the best of several measurements, because the first may meet a core that is saving power,
// or whose other hardware thread is busy.
type cpuProbe struct {
	measureOne func(length time.Duration) oneThread
	measureAll func(length time.Duration) allThreads
	readModel  func() string
	first      sync.WaitGroup
	model      uint32 // set once first is done

	mu             sync.Mutex
	one            oneThread
	all            allThreads
	oneDue, allDue backoff
}

// backoff says when a measurement is repeated.
type backoff struct{ next, wait time.Duration }

// take reports whether the time has come, and then sets the next one.
func (b *backoff) take(now time.Duration) bool {
	if now < b.next {
		return false
	}
	b.wait *= 4
	b.next = now + b.wait
	return true
}

// newCPUProbe returns a probe of this machine.
func newCPUProbe(now func() time.Duration) *cpuProbe {
	return &cpuProbe{
		readModel: func() string {
			model, _ := reading.Ask(context.Background(), reading.Process, "the model of the CPU", plain(cpuModel)) // "" means unknown
			return model
		},
		measureOne: func(length time.Duration) oneThread { return measureOne(now, length) },
		measureAll: func(length time.Duration) allThreads {
			milliCPU, _ := reading.Ask(context.Background(), reading.Process, "the CPU quota", plain(usableMilliCPU)) // without it, one thread is measured
			threads := min(max((milliCPU+999)/1000, 1), runtime.GOMAXPROCS(0))
			return measureAll(now, length, threads)
		},
	}
}

// start runs the first probe in the background, beside the rest of the node's start.
func (p *cpuProbe) start(now time.Duration) {
	p.oneDue = backoff{next: now + firstRepeat, wait: firstRepeat}
	p.allDue = p.oneDue
	p.first.Go(func() { p.model = crc32.ChecksumIEEE([]byte(p.readModel())) }) // 0 for ""
	p.first.Go(func() {
		p.runOne(firstLength)
		p.runAll(firstLength)
	})
}

func (p *cpuProbe) runOne(length time.Duration) {
	got := p.measureOne(length)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.one = oneThread{chain: max(p.one.chain, got.chain), mix: max(p.one.mix, got.mix), blend: max(p.one.blend, got.blend)}
}

// runAll keeps the measurement that got the most done. Another may show faster threads only because they did not run at the same time.
func (p *cpuProbe) runAll(length time.Duration) {
	got := p.measureAll(length)
	p.mu.Lock()
	defer p.mu.Unlock()
	if got.done > p.all.done {
		p.all = got
	}
}

// result returns the speed of a machine that may use milliCPU. It waits only for the first probe. A quota lets a burst as short as a probe
// pass, so the total is computed from the quota.
func (p *cpuProbe) result(milliCPU int) task.Probe {
	p.first.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	if min(p.one.chain, p.one.mix, p.one.blend, p.all.each) == 0 {
		return task.Probe{}
	}
	share := min(float64(p.all.each)/float64(p.one.blend), 1)
	total := share * float64(p.one.mix) * float64(milliCPU) / 1000
	return task.Probe{Core: p.one.chain, MilliCPU: milliCPU, Score: p.one.mix, TotalScore: max(int(total), 1), Model: p.model}
}

// repeat starts the measurements that are due. The one on all threads waits until the machine is idle.
func (p *cpuProbe) repeat(now time.Duration, idle bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	one := p.oneDue.take(now)
	all := idle && p.allDue.take(now)
	if !one && !all {
		return
	}
	go func() {
		if one {
			p.runOne(repeatLength)
		}
		if all {
			p.runAll(repeatLength)
		}
	}()
}
