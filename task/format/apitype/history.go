package apitype

import (
	"time"

	"lanjobs/task"
)

// History is what a cluster did during the last day, in steps of equal length. Each member records its own; -1 marks steps in which it was
// not running or asleep.
type History struct {
	Start       time.Time                     `json:"start"`
	StepSeconds int                           `json:"step_seconds"`
	Cluster     HistorySeries                 `json:"cluster"`
	Queues      map[string]HistorySeries      `json:"queues"` // the queues that had activity, by name
	Nodes       map[task.NodeID]HistorySeries `json:"nodes"`  // the machines that had activity, by id
	// Since is the time from which Done and Failed count every attempt. It is later than Start if the member has started since, and
	// earlier if the member has learnt of older attempts late.
	Since *time.Time `json:"since,omitempty"`
}

// HistorySeries has one value for each time step. Waiting and Active hold the maximum during the step.
type HistorySeries struct {
	Waiting []int `json:"waiting"` // shards that were waiting for a machine
	Active  []int `json:"active"`  // shards that were running
	Done    []int `json:"done"`    // successful attempts
	Failed  []int `json:"failed"`  // unsuccessful attempts
}

// Spread is the median (P50) and the 99th percentile (P99) of a duration.
type Spread struct {
	P50Seconds float64 `json:"p50_seconds"`
	P99Seconds float64 `json:"p99_seconds"`
}
