package apitype

import (
	"fmt"

	"lanjobs/task"
)

// SpeedView is the estimated speed of a machine. In each field, the fastest member has 1.
type SpeedView struct {
	OneTask  float64 `json:"one_task"`
	AllSlots float64 `json:"all_slots"`
}

// Brief returns both speeds as one word for a table.
func (s SpeedView) Brief() string { return percent(s.OneTask) + "/" + percent(s.AllSlots) }

// Text returns both speeds with their meaning.
func (s SpeedView) Text() string {
	return percent(s.OneTask) + " of the fastest machine for one task, " + percent(s.AllSlots) + " with all slots"
}

func percent(fraction float64) string { return fmt.Sprintf("%.0f%%", 100*fraction) }

// CPUScoreView is the result of a machine's CPU test. Twice the score means twice the speed.
type CPUScoreView struct {
	OneThread  int `json:"one_thread"`
	AllThreads int `json:"all_threads"`
}

// Brief returns both scores as one word for a table.
func (s CPUScoreView) Brief() string { return fmt.Sprintf("%d/%d", s.OneThread, s.AllThreads) }

// LinkView is the rate at which files have recently moved to or from another machine.
type LinkView struct {
	Peer           string `json:"peer"`
	BytesPerSecond int64  `json:"bytes_per_second"`
}

// Text returns the rate and the other machine.
func (l LinkView) Text() string { return task.Bytes(l.BytesPerSecond) + "/s with " + l.Peer }

// ShareView is what one machine has done of a job. Times and memory are what the machine has reported at the end of its attempts,
// also of unsuccessful ones. An attempt that still runs, or was lost with its machine, has reported none.
type ShareView struct {
	Node            task.NodeID `json:"node"`
	NodeName        string      `json:"node_name"`
	Done            int         `json:"done"`  // successful shards
	Share           float64     `json:"share"` // their fraction of the job's successful shards
	RunSeconds      float64     `json:"run_seconds,omitempty"`
	CPUSeconds      float64     `json:"cpu_seconds,omitempty"`
	TransferSeconds float64     `json:"transfer_seconds,omitempty"`
	PeakMB          int         `json:"peak_memory_mb,omitempty"` // of the largest attempt, in MiB
}

// Percent returns the share as a text.
func (s ShareView) Percent() string { return percent(s.Share) }

// SpeedupView compares a successful job with the estimate for the best single machine.
type SpeedupView struct {
	NodeName     string  `json:"node_name"`
	AloneSeconds float64 `json:"alone_seconds"`
	Factor       float64 `json:"factor"` // below 1 if that machine alone would have been faster
}

// Text returns the comparison in words.
func (s SpeedupView) Text() string {
	switch {
	case s.Factor >= 1.1:
		return fmt.Sprintf("about %.1f times as fast as %s alone", s.Factor, s.NodeName)
	case s.Factor > 0.85:
		return "about as fast as " + s.NodeName + " alone"
	}
	return fmt.Sprintf("%s alone would have been about %.1f times as fast", s.NodeName, 1/s.Factor)
}
