package speed

import (
	"math"
	"slices"

	"lanjobs/task"
)

// Record sums up the attempts of one stage, and has the model that fits them:
//
//	log seconds = Level + Slope × log size + Growth × place + what the machine's probe predicts + the machine's Lag
type Record struct {
	Key        Key
	Level      float64
	Slope      float64 // 1 if the run time is in proportion to a shard's size, and 0 if the size says nothing
	PriorSlope float64 // the Slope before the first attempt
	Busy       float64 // the fraction of the run time in which a task computes
	Threads    float64 // how many cores it then uses; at least 1
	Power      float64 // the Book.power of the machine on which it is that busy
	General    float64 // how much the stage says about the machines' speed for other work, from 0 to 1
	Results    float64 // the mean bytes of a shard's results
	Samples    []Sample
	Growth     float64 `wire:"later"` // above 0 if the items of a list get heavier, and below if they get lighter (growth.go)
}

// Sample sums up the attempts of a stage on one machine. Newer ones count more.
type Sample struct {
	Node     task.NodeID
	At       task.Millis // cluster uptime of the last attempt, which may be of an earlier run
	Lag      float64     // how much longer the machine takes than its probe predicts, as a logarithm
	PriorLag float64     // the Lag before the first attempt
	Attempts float64     // their weight; 0 if only an earlier run has measured the machine
	Cores    float64     // the mean number of cores that a task uses if it runs alone
	// The means of the logarithms of size and seconds, and the sums of the products of their deviations.
	Size, Time                   float64
	SizeSize, SizeTime, TimeTime float64
	// The same for the place of the shards in their list.
	Place, PlacePlace, PlaceSize, PlaceTime float64 `wire:"later"`
}

// Attempt is the measurement of one attempt.
type Attempt struct {
	Node     task.NodeID
	Size     float64 // of its shard, in any unit; at least 1
	Position float64 // of its shard in the list, from 0 to 1; 0 for all if they do not start in order
	Usage    task.Usage
	Results  int64 // bytes
	GPU      bool
	Stopped  bool // the task did not finish, so it needs at least this long
}

const (
	// shortest is the least run time that begins a record. Shorter tasks gain nothing from estimates, and come in thousands.
	shortest = task.Second / 4
	// window is about how many of a machine's last attempts count.
	window = 12
	// halfLife is the time after which half of a machine's Lag is forgotten.
	halfLife = 30 * task.Day
	// priorVariance is how far a machine, and also a single shard, is expected to differ from its prediction: by a factor of 1.6.
	priorVariance = 0.25
	// slopeWeight is the weight of PriorSlope, in the unit of Sample.SizeSize.
	slopeWeight = 0.1
	// saturated is the share of a machine's cores from which its tasks are assumed to have slowed each other down.
	saturated = 0.7
)

// LearnAttempt returns what an attempt adds to the book.
func (b Book) LearnAttempt(key Key, a Attempt, now task.Millis) (news Book) {
	if a.Usage.Run <= 0 || a.Usage.Run < shortest && b.closest(key) == nil {
		return Book{}
	}
	known := b.Estimate(key, 1, now)
	a.Usage = b.onFullCores(a.Node, a.Usage)
	seconds := alone(a.Usage, known.record.Threads, b.cores(a.Node))
	if a.Stopped && (!known.Timed() || seconds <= known.On(a.Node).Seconds(a.Size)*known.Weight(a.Position)) {
		return Book{}
	}
	r := known.continued(key)
	if r.sample(a.Node) == nil {
		r.Samples = append(r.Samples, Sample{Node: a.Node, At: now, PriorLag: known.lag(a.Node)})
	}
	s := r.sample(a.Node)
	s.add(math.Log(a.Size), placeOf(a.Position), math.Log(seconds), max(a.Usage.CPU, 0).Seconds()/seconds, now)
	if !a.Stopped {
		r.Results += (float64(a.Results) - r.Results) / s.Attempts
	}
	r.fitCPU(b)
	power := b.rememberPower()
	r.keepRatios(power, known.record)
	r.fitLags(power, r.fitGrowth(r.fitSlope()))
	if !a.GPU {
		r.General = r.generality()
	}
	return Book{Records: []*Record{r}}
}

// alone returns the seconds that an attempt would have taken without the other tasks on its machine.
func alone(u task.Usage, threads, cores float64) float64 {
	concurrency, used := max(float64(u.Concurrency)/100, 1), float64(u.CPU)/float64(u.Run)
	if concurrency*used < saturated*cores {
		return u.Run.Seconds()
	}
	return u.Run.Seconds() / min(max(concurrency*max(used, threads)/cores, 1), concurrency)
}

// continued returns a record for a stage that may be modified. From an earlier run it takes only the slope and the lags.
func (e Estimate) continued(key Key) *Record {
	if e.Timed() && e.record.Key == key {
		r := *e.record
		r.Samples = slices.Clone(r.Samples)
		return &r
	}
	r := &Record{Key: key, PriorSlope: e.record.Slope}
	for _, s := range e.record.Samples {
		r.Samples = append(r.Samples, Sample{Node: s.Node, At: s.At, Lag: s.Lag, PriorLag: e.lag(s.Node)})
	}
	return r
}

func (r *Record) sample(node task.NodeID) *Sample {
	for i := range r.Samples {
		if r.Samples[i].Node == node {
			return &r.Samples[i]
		}
	}
	return nil
}

// freshness returns how much a sample still counts, from 1 down to 0.
func (s *Sample) freshness(now task.Millis) float64 {
	return math.Exp2(-float64(max(now-s.At, 0)) / float64(halfLife))
}

// add takes one more attempt into the means and sums (Welford's method, with weights).
func (s *Sample) add(size, place, time, cores float64, now task.Millis) {
	kept := s.freshness(now) * min((window-1)/max(s.Attempts, 1), 1)
	bySize, byTime := size-s.Size, time-s.Time
	byPlace := place - s.Place
	s.At = now
	s.Attempts = kept*s.Attempts + 1
	s.Cores += (cores - s.Cores) / s.Attempts
	s.Size += bySize / s.Attempts
	s.Time += byTime / s.Attempts
	s.SizeSize = kept*s.SizeSize + bySize*(size-s.Size)
	s.SizeTime = kept*s.SizeTime + bySize*(time-s.Time)
	s.TimeTime = kept*s.TimeTime + byTime*(time-s.Time)
	s.Place += byPlace / s.Attempts
	s.PlacePlace = kept*s.PlacePlace + byPlace*(place-s.Place)
	s.PlaceSize = kept*s.PlaceSize + byPlace*(size-s.Size)
	s.PlaceTime = kept*s.PlaceTime + byPlace*(time-s.Time)
}

// fitCPU sets how the work uses the CPU. The machine with the most attempts decides how busy it is.
func (r *Record) fitCPU(b Book) {
	most := r.Samples[0]
	r.Threads = 1
	usesAll := true
	for _, s := range r.Samples {
		r.Threads = max(r.Threads, s.Cores)
		usesAll = usesAll && (s.Cores == 0 || s.Cores >= saturated*b.cores(s.Node))
		if s.Attempts > most.Attempts {
			most = s
		}
	}
	if usesAll && r.Threads > noise { // a larger machine may show more
		r.Threads *= 2
	}
	r.Busy = 1
	if measured := most.Cores > 0; measured {
		r.Busy = min(most.Cores/min(b.cores(most.Node), 1), 1)
	}
	r.Power = b.power(most.Node, r.Threads)
}

// predicted returns how much longer the work takes on a machine than on one with r.Power, by the probe and as a logarithm.
func (r *Record) predicted(powerOf powerFunc, node task.NodeID) float64 {
	power := powerOf(node, r.Threads)
	if power == 0 || r.Power == 0 {
		return 0
	}
	return math.Log(1 - r.Busy + r.Busy*r.Power/power)
}

// keepRatios corrects the lags of the machines that an older record has measured, so that a new idea of how the work uses the CPU does
// not change their ratios.
func (r *Record) keepRatios(power powerFunc, old *Record) {
	r.shiftLags(old.Samples, func(node task.NodeID) float64 { return old.predicted(power, node) - r.predicted(power, node) })
}

// converted returns a copy of a record for a book in which machines have got their first scores. It predicts the same times for the
// machines that it has measured. Otherwise their lags would correct a second time what the old probes did not see.
func (r *Record) converted(before, after Book) *Record {
	c := *r
	c.Samples = slices.Clone(r.Samples)
	c.Power = 0
	most := -1.0
	for _, s := range r.Samples {
		power := after.power(s.Node, r.Threads)
		if power > 0 && s.Attempts > most {
			c.Power, most = power, s.Attempts
		}
	}
	c.Level += c.shiftLags(r.Samples, func(node task.NodeID) float64 {
		return r.predicted(before.power, node) - c.predicted(after.power, node)
	})
	return &c
}

// shiftLags adds to the lags of the first samples how far their shifts differ from the mean shift, which it returns.
func (r *Record) shiftLags(first []Sample, shift func(task.NodeID) float64) (mean float64) {
	for _, s := range first {
		mean += shift(s.Node) / float64(len(first))
	}
	for i, s := range first {
		by := shift(s.Node) - mean
		r.Samples[i].PriorLag += by
		r.Samples[i].Lag += by
	}
	return mean
}

// fitSlope sets the slope by least squares, and returns the variance of the run times that remains. It compares only attempts on the
// same machine, because the faster machines get the larger shards.
func (r *Record) fitSlope() (variance float64) {
	var sizeSize, sizeTime, timeTime, freedom float64
	for _, s := range r.Samples {
		sizeSize += s.SizeSize
		sizeTime += s.SizeTime
		timeTime += s.TimeTime
		freedom += max(s.Attempts-1, 0)
	}
	r.Slope = min(max((sizeTime+slopeWeight*r.PriorSlope)/(sizeSize+slopeWeight), 0), 1)
	unexplained := max(timeTime-2*r.Slope*sizeTime+r.Slope*r.Slope*sizeSize, 0)
	return (unexplained + priorVariance/(freedom+1)) / (freedom + 1)
}

// fitLags sets the level to what all machines have in common, and moves each lag toward the rest, as far as its attempts justify.
func (r *Record) fitLags(power powerFunc, variance float64) {
	trust := func(s Sample) float64 { return s.Attempts / (s.Attempts + variance/priorVariance) }
	level := func(s Sample) float64 {
		return s.Time - r.Slope*s.Size - r.Growth*s.Place - r.predicted(power, s.Node) - s.PriorLag
	}
	var sum, total float64
	for _, s := range r.Samples {
		sum += trust(s) * level(s)
		total += trust(s)
	}
	r.Level = sum / total
	for i, s := range r.Samples {
		if s.Attempts > 0 {
			r.Samples[i].Lag = s.PriorLag + trust(s)*(level(s)-r.Level)
		}
	}
}

// generality returns the value of General. Single attempts may differ only by their items. Tasks that wait equally long everywhere, such
// as downloads, say nothing about the machines either.
func (r *Record) generality() float64 {
	var lags []float64
	for _, s := range r.Samples {
		if s.Attempts > 1 {
			lags = append(lags, s.Lag)
		}
	}
	switch {
	case len(lags) < 2:
		return 0
	case slices.Max(lags)-slices.Min(lags) > math.Log(noise):
		return 1
	}
	return r.Busy
}
