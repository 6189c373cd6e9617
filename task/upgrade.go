package task

import "slices"

// AllowsUpgrade is the label of a machine whose owner has given --allow-upgrade.
var AllowsUpgrade = KV{Name: "upgrade.allowed", Value: "true"}

// TakesUpgrades reports whether the cluster may replace the program of a node. A node with --run-as needs its owner's permission, because
// the program runs as root and the tasks do not.
func (n *NodeInfo) TakesUpgrades() bool {
	return n.RunAs == "" || slices.Contains(n.Labels, AllowsUpgrade)
}

// UpgradableCheck names the doctor's finding about a machine that would refuse any new program.
const UpgradableCheck = "upgradable"

// System returns the operating system and the CPU of a node, as in linux/arm64.
func (n *NodeInfo) System() string { return n.OS + "/" + n.Arch }

// Program is lanjobs itself, built for one system. Its content is stored like a file of a job.
type Program struct {
	System string `json:"system"` // such as linux/arm64
	Size   int64  `json:"size"`
	Sum    Sum    `json:"sha256"`
}

// File returns the program as a stored file.
func (p Program) File() File { return File{Name: "lanjobs for " + p.System, Size: p.Size, Sum: p.Sum} }

// Limits of an upgrade.
const (
	MaxPrograms    = 32
	MaxProgramSize = 500e6
	// DefaultHealthyFor is how long a machine must work with the new program before the next one begins.
	DefaultHealthyFor = 30 * Second
	MinHealthyFor     = Second
	MaxHealthyFor     = Hour
)

// UpgradeReport is what a node regularly tells the leader about its program.
type UpgradeReport struct {
	Incarnation uint64
	Level       int  // the level that the node may use now
	OnTrial     bool // the node runs a new program, and may still go back to the old one
	Ready       Sum  // the program that the node has fetched and checked, if any
	// Outcome is repeated until the leader has answered.
	Outcome *UpgradeOutcome
}

// UpgradeOutcome says how a node's try of a new program has ended.
type UpgradeOutcome struct {
	Sum     Sum    `json:"sha256"`
	Problem string `json:"problem,omitempty"` // empty if the node keeps the program
}

// UpgradeOrder is the leader's answer to an UpgradeReport.
type UpgradeOrder struct {
	// Registered means that the node is online with its current start. Otherwise the leader has ignored the report.
	Registered bool
	Index      uint64  // the newest entry of the leader's ledger
	Version    string  // the wanted version, if any
	Program    Program // the wanted program for the node's system, if any
	HealthyFor Millis
	Fetch      bool // the node should fetch and check the program
	Restart    bool // it is the node's turn to restart with it
}

// UpgradeState says how far an upgrade is.
type UpgradeState string

// The values of UpgradeState.
const (
	UpgradeNone    UpgradeState = "none"    // no version is wanted
	UpgradeRunning UpgradeState = "running" // machines that are online still have to restart
	UpgradeWaiting UpgradeState = "waiting" // only machines that are away or cannot take part are left
	UpgradeStopped UpgradeState = "stopped" // the new program has failed on a machine
	UpgradeDone    UpgradeState = "done"
)

// UpgradeStep says how far one machine is in an upgrade.
type UpgradeStep string

// The values of UpgradeStep.
const (
	StepDue       UpgradeStep = "due"   // the machine waits for its turn
	StepTrial     UpgradeStep = "trial" // the machine restarts with the new program, or has not been healthy for long enough
	StepDone      UpgradeStep = "done"
	StepFailed    UpgradeStep = "failed"
	StepAway      UpgradeStep = "away"    // the machine follows when it returns
	StepRefuses   UpgradeStep = "refuses" // the machine has --run-as without --allow-upgrade
	StepNoProgram UpgradeStep = "no_program"
)
