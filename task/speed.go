package task

// Usage is what an attempt has used of its machine. A field is 0 if it was not measured.
type Usage struct {
	Run    Millis // how long the task ran, without its setup script and the time for which it was frozen or its machine slept
	CPU    Millis // user and system time of all its processes
	PeakMB int    // its peak memory in MiB
	// Concurrency is how many tasks ran on the machine meanwhile, on average and in hundredths. It is 100 for a task that ran alone.
	Concurrency int      `codec:"Crowd"`
	Fetch       Transfer // of its input files
	Save        Transfer // of its results
}

// Transfer measures the files of an attempt on their way between machines.
type Transfer struct {
	Bytes int64 // how much has crossed the network
	Took  Millis
	// Rate is how many bytes a second all transfers of the machine in that direction have moved meanwhile, because they share its link.
	Rate int64
}

// Download says how far an attempt has come with the input files that it needs to start.
type Download struct {
	Done Transfer
	Left int64 // bytes; 0 once the attempt has all its files
}

// Probe is the result of a short test of a machine's CPU. The zero value means that there is none.
type Probe struct {
	Core     int // the speed of one core by the test of version 0.6.0; it cannot be compared with a Score
	MilliCPU int // how many hardware threads the node may use, in thousandths; a CPU quota lowers it
	// Score is the speed of one thread on the fastest core, and TotalScore that of all of MilliCPU at once. Only ratios have a meaning.
	Score      int `codec:",omitempty" wire:"later"`
	TotalScore int `codec:",omitempty" wire:"later"`
	// Model is a checksum of the CPU's model name, or 0 if that is unknown.
	Model uint32 `codec:",omitempty" wire:"later"`
}

// WithoutScores returns the probe as version 0.6.0 reports it.
func (p Probe) WithoutScores() Probe { return Probe{Core: p.Core, MilliCPU: p.MilliCPU} }

// OnSlow says what happens to a running task if another machine would finish its shard clearly sooner.
type OnSlow string

// The values of OnSlow. A spec stores OnSlowKeep as "".
const (
	OnSlowKeep OnSlow = "keep" // the task runs to its end
	OnSlowMove OnSlow = "move" // the task is stopped once, and resumes from its checkpoint on the faster machine
)
