package speed

import (
	"math"
	"slices"

	"lanjobs/task"
)

// Machine is the CPU probe of one machine.
type Machine struct {
	Node  task.NodeID
	Probe task.Probe
}

// noise is the factor by which two measurements of the same core or link may differ.
const noise = 1.4

func alike(a, b float64) bool { return a < b*noise && b < a*noise }

// Probe returns the probe of a machine, or the zero value.
func (b Book) Probe(node task.NodeID) task.Probe {
	for _, m := range b.Machines {
		if m.Node == node {
			return m.Probe
		}
	}
	return task.Probe{}
}

// LearnProbe returns what a probe adds to the book. That is nothing if it is about the known one, so an idle cluster writes nothing.
func (b Book) LearnProbe(node task.NodeID, p task.Probe) (news Book) {
	known := b.Probe(node)
	same := p.MilliCPU == known.MilliCPU && alike(float64(p.Core), float64(known.Core))
	if same || p.Core <= 0 || p.MilliCPU <= 0 {
		return Book{}
	}
	return Book{Machines: []Machine{{node, p}}}
}

// cores returns how many cores a machine may use. Without a probe, there is no limit.
func (b Book) cores(node task.NodeID) float64 {
	if p := b.Probe(node); p.MilliCPU > 0 {
		return float64(p.MilliCPU) / 1000
	}
	return math.Inf(1)
}

// power returns how fast a task with so many threads computes on a machine, by its probe. It is 0 without one. A core that is about as
// fast as the fastest counts as equal to it, so that noise does not tell equal machines apart.
func (b Book) power(node task.NodeID, threads float64) float64 {
	own, fastest := b.Probe(node), 0
	for _, m := range b.Machines {
		fastest = max(fastest, m.Probe.Core)
	}
	if alike(float64(own.Core), float64(fastest)) {
		own.Core = fastest
	}
	return float64(own.Core) * min(float64(own.MilliCPU)/1000, threads)
}

const (
	recentWorks = 16  // how many kinds of work correct a probe
	probeWeight = 0.2 // the weight of the probe beside them, where each has up to 1
	maxLag      = 1.4 // one kind of work can make a machine about four times as slow or as fast as its probe
)

// usualLag returns how much longer a machine has taken for recent work than its probe predicts, as a logarithm.
func (b Book) usualLag(node task.NodeID, now task.Millis) float64 {
	sum, total := 0.0, probeWeight
	works := make([]uint64, 0, recentWorks)
	for _, r := range slices.Backward(b.Records) {
		if r.General == 0 || slices.Contains(works, r.Key.Work) {
			continue
		}
		if s := r.sample(node); s != nil && s.Attempts > 1 {
			weight := r.General * s.freshness(now) * (1 - 1/s.Attempts)
			sum += weight * min(max(s.Lag, -maxLag), maxLag)
			total += weight
			works = append(works, r.Key.Work)
		}
		if len(works) == recentWorks {
			break
		}
	}
	return sum / total
}

// Speed returns the general speed of a machine for so many tasks of one thread together. Only the ratio of two results has a meaning.
// It is 0 if the machine has no probe.
func (b Book) Speed(node task.NodeID, tasks int, now task.Millis) float64 {
	return b.power(node, float64(tasks)) / math.Exp(b.usualLag(node, now))
}
