package host

import (
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	// A measurement ends after mostRounds, or at its deadline if it has leastRounds.
	leastRounds = 10
	mostRounds  = 1000
	// neighbours is a number of slices in a row of which one is likely to run without interruption.
	neighbours = 8
)

// oneThread is the speed of the fastest core, in slices a second.
type oneThread struct{ chain, mix, blend int }

// allThreads is the speed of a machine while all its threads compute.
type allThreads struct {
	each int // slices of blend a second for one thread, on average
	done int // slices a second of all threads together, including their waits
}

// measureOne judges a core by its fastest slices. The speeds are 0 if the clock stands still.
func measureOne(now func() time.Duration, length time.Duration) oneThread {
	old, w := &chain{seed: 1}, newMix()
	took := timeSlices(now, now()+length, old.slice, w.slice, w.blend)
	return oneThread{chain: peakOf(took[0]), mix: peakOf(took[1]), blend: peakOf(took[2])}
}

// measureAll computes on so many threads at once.
func measureAll(now func() time.Duration, length time.Duration, threads int) allThreads {
	began := now()
	took := make([][]time.Duration, threads)
	var running sync.WaitGroup
	for i := range took {
		running.Go(func() { took[i] = timeSlices(now, began+length, newMix().blend)[0] })
	}
	running.Wait()
	return sumUp(took, now()-began)
}

// sumUp returns the speed that the slices of each thread show. A slow or shared core slows down every slice, but other programs and a CPU
// quota interrupt only some. So the fastest of a few neighbours stands for them all.
func sumUp(took [][]time.Duration, elapsed time.Duration) allThreads {
	var count int
	var sum time.Duration
	for _, thread := range took {
		for i := range thread {
			from := max(min(i, len(thread)-neighbours), 0)
			sum += slices.Min(thread[from:min(from+neighbours, len(thread))])
			count++
		}
	}
	return allThreads{each: perSecond(count, sum), done: perSecond(count, elapsed)}
}

// timeSlices runs the workloads in turns, and returns for each how long its slices took.
func timeSlices(now func() time.Duration, deadline time.Duration, workloads ...func()) [][]time.Duration {
	took := make([][]time.Duration, len(workloads))
	for round := range mostRounds {
		if round >= leastRounds && now() >= deadline {
			break
		}
		for i, slice := range workloads {
			began := now()
			slice()
			if d := now() - began; d > 0 {
				took[i] = append(took[i], d)
			}
		}
		runtime.Gosched() // or the node's other goroutines would wait 10 ms for a thread
	}
	return took
}

func peakOf(took []time.Duration) int {
	if len(took) == 0 {
		return 0
	}
	return perSecond(1, slices.Min(took))
}

func perSecond(count int, d time.Duration) int {
	return int(time.Duration(count) * time.Second / max(d, 1))
}
