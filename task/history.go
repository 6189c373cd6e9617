package task

import "time"

// History is what a cluster did during the last day, in steps of equal length. Each member records its own; -1 marks steps in which it was
// not running or asleep.
type History struct {
	Start       time.Time                `json:"start"`
	StepSeconds int                      `json:"step_seconds"`
	Cluster     HistorySeries            `json:"cluster"`
	Queues      map[string]HistorySeries `json:"queues"` // those in which something happened
	Nodes       map[NodeID]HistorySeries `json:"nodes"`  // likewise, by id
}

// HistorySeries has a number for each step. Waiting and Active are the highest of a step.
type HistorySeries struct {
	Waiting []int `json:"waiting"` // shards that could run and had no machine
	Active  []int `json:"active"`  // shards that machines had
	Done    []int `json:"done"`    // successful attempts
	Failed  []int `json:"failed"`  // attempts that ended otherwise
}

// Spread is the median (P50) and the 99th percentile (P99) of a duration.
type Spread struct {
	P50Seconds float64 `json:"p50_seconds"`
	P99Seconds float64 `json:"p99_seconds"`
}
