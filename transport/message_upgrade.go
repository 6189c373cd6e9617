package transport

import "lanjobs/task"

// MethodUpgrade sends the leader a task.UpgradeReport. The answer is a task.UpgradeOrder.
const MethodUpgrade Method = "upgrade"

// UpgradeBody starts an upgrade. The programs must have been uploaded as files.
type UpgradeBody struct {
	Version  string         `json:"version"`
	Level    int            `json:"level"` // the feature level of the programs
	Programs []task.Program `json:"programs"`
	// HealthyForSeconds is how long a machine must work with the new program before the next one begins. The default is 30.
	HealthyForSeconds float64 `json:"healthy_for_seconds,omitempty"`
}
