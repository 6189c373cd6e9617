package apitype

import (
	"fmt"

	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// LiveView is what the machine of a running task has measured when it was asked. What is not known is left out.
type LiveView struct {
	Fence task.Fence `json:"fence"` // identifies the attempt
	// Problem says why the machine has told nothing, such as "pc does not answer".
	Problem          string     `json:"problem,omitempty"`
	Phase            task.Phase `json:"phase,omitempty"`
	Folder           string     `json:"folder,omitempty"` // left out for viewers, because it may be a part of the job file
	Pid              int        `json:"pid,omitempty"`
	CPUSeconds       *float64   `json:"cpu_seconds,omitempty"`
	MemoryBytes      int64      `json:"memory_bytes,omitempty"`
	OutputAgeSeconds *float64   `json:"output_age_seconds,omitempty"` // left out until the task has printed something

	// These two come from the job, so they are also known if the machine does not answer.
	MemoryLimitMB      int      `json:"memory_limit_mb,omitempty"`      // the stage's resources.memory, in MiB
	TimeoutLeftSeconds *float64 `json:"timeout_left_seconds,omitempty"` // an estimate; left out for a batch
}

// unknownCell stands in a table for a value that is not known.
const unknownCell = "-"

// Cells returns the CPU time, the memory and the age of the last output, each as one word. l may be nil.
func (l *LiveView) Cells() (cpu, memory, outputAge string) {
	cpu, memory, outputAge = unknownCell, unknownCell, unknownCell
	if l == nil {
		return cpu, memory, outputAge
	}
	if l.CPUSeconds != nil {
		cpu = duration.Fine(*l.CPUSeconds)
	}
	if l.MemoryBytes > 0 {
		memory = fmt.Sprintf("%dMiB", l.memoryMB())
	}
	if l.OutputAgeSeconds != nil {
		outputAge = duration.Long(*l.OutputAgeSeconds)
	}
	return cpu, memory, outputAge
}

func (l *LiveView) memoryMB() int {
	const mebibyte = 1 << 20
	return int((l.MemoryBytes + mebibyte - 1) / mebibyte)
}

// MemoryText returns the memory in words, and says if it is far beyond resources.memory. It returns "" if the memory is not known.
func (l *LiveView) MemoryText() string {
	switch {
	case l.MemoryBytes == 0:
		return ""
	case task.OverrunsMemory(l.memoryMB(), l.MemoryLimitMB):
		return overrunText(l.memoryMB(), l.MemoryLimitMB)
	}
	return fmt.Sprintf("%d MiB", l.memoryMB())
}

// OutputText says when the task has last printed something. It returns "" if the task has no process.
func (l *LiveView) OutputText() string {
	switch {
	case l.OutputAgeSeconds != nil:
		return "last printed " + duration.Long(*l.OutputAgeSeconds) + " ago"
	case l.Pid != 0:
		return "none so far"
	}
	return ""
}

// PhaseText explains why a task that has not hung does no work. It returns "" for a task that runs.
func (l *LiveView) PhaseText() string {
	switch l.Phase {
	case task.PhasePreparing:
		return "has not started yet: it fetches its files, or waits for its setup or a slot"
	case task.PhaseFrozen:
		return "is frozen, so it uses no CPU and prints nothing"
	case task.PhaseFinishing:
		return "has ended, and its machine is saving its results"
	}
	return ""
}

// OverrunView is the task of a stage that has exceeded resources.memory the most, if one has used more than twice as much.
type OverrunView struct {
	Shard   int    `json:"shard"`
	Item    string `json:"item,omitempty"` // left out for a batch
	PeakMB  int    `json:"peak_memory_mb"`
	LimitMB int    `json:"memory_limit_mb"`
}

// Text returns the peak and the limit in words.
func (o *OverrunView) Text() string { return overrunText(o.PeakMB, o.LimitMB) }

func overrunText(usedMB, limitMB int) string {
	return fmt.Sprintf("%d MiB, more than twice its resources.memory of %d MiB", usedMB, limitMB)
}
