package task

import (
	"slices"
	"strings"
)

// NodeInfo describes a node when it registers. It contains no address.
type NodeInfo struct {
	ID       NodeID   `json:"id"`
	Name     string   `json:"name"`
	OS       string   `json:"os"`
	Arch     string   `json:"arch"`
	CPUs     int      `json:"cpus"`
	MemoryMB int      `json:"memory_mb"`
	Version  string   `json:"version"`
	Level    int      `json:"level"`            // the newest format of the replicated state that this binary understands
	Slots    int      `json:"slots"`            // how many attempts may run at once; by default the number of CPUs
	Voter    bool     `json:"voter"`            // may become a Raft voter (not joined with --worker)
	Labels   []KV     `json:"labels,omitempty"` // the labels set on the machine itself, sorted by name
	Shells   []string `json:"shells,omitempty"`
	// Limits says whether the node enforces the resources of a job file: "cgroup", or "not enforced: " with the reason.
	// ParseLimits reads it.
	Limits string `json:"limits,omitempty"`
	// Laptop means that the machine has a battery. Host identifies the hardware, to detect two nodes on one machine. MACs are the addresses
	// for Wake-on-LAN. Refuses lists, in sorted order, the queues whose jobs the node does not run.
	Laptop  bool     `json:"laptop,omitempty"`
	Host    string   `json:"host,omitempty"`
	MACs    []string `json:"macs,omitempty"`
	Refuses []string `json:"refuses,omitempty"`
	// Reserve is the percentage of the machine's resources that jobs cannot reserve. 0 means DefaultReserve, and -1 means none.
	Reserve int `json:"reserve,omitempty"`
	// RunAs is the default user for tasks; empty means the node's own user. Inhibit says when tasks may keep the machine awake;
	// empty means DefaultInhibit. The cluster only displays both settings, and the node enforces them.
	RunAs   string `json:"run_as,omitempty"`
	Inhibit string `json:"inhibit,omitempty"`
	// GPUs are the GPUs that the node has found and offers. GPUsOff means that it offers none, whatever its labels say.
	GPUs    []GPU `json:"gpus,omitempty" codec:",omitempty" wire:"later"`
	GPUsOff bool  `json:"gpus_off,omitempty" codec:",omitempty" wire:"later"`
}

// UserLabel is the prefix of the labels for users that a node may run tasks as, such as user.anna=true. A stage with "user: anna" requires
// that label.
const UserLabel = "user."

// VarLabel is the prefix of labels that set environment variables. The label env.MEDIA=/mnt/media sets MEDIA for every task on that machine.
const VarLabel = "env."

// SplitLabels separates the env.NAME labels, which set environment variables, from the other labels. It removes their "env."
// prefix.
func SplitLabels(all []KV) (labels, vars []KV) {
	for _, kv := range all {
		if name, ok := strings.CutPrefix(kv.Name, VarLabel); ok {
			vars = append(vars, KV{name, kv.Value})
		} else {
			labels = append(labels, kv)
		}
	}
	return labels, vars
}

// PassedOn returns the environment variables that tasks inherit from the node on the given operating system.
func PassedOn(goos string) []string {
	names := []string{"PATH", "HOME", "USER", "LOGNAME", "SHELL", "TMPDIR", "TZ"}
	if goos == "windows" {
		names = append(names, "SystemRoot", "SystemDrive", "windir", "ComSpec", "PATHEXT", "TEMP", "TMP", "USERNAME", "USERPROFILE",
			"HOMEDRIVE", "HOMEPATH", "APPDATA", "LOCALAPPDATA", "ProgramData", "ProgramFiles", "ProgramFiles(x86)",
			"CommonProgramFiles", "PSModulePath", "NUMBER_OF_PROCESSORS", "PROCESSOR_ARCHITECTURE", "OS")
	}
	return names
}

// DefaultReserve is the default percentage of a machine's resources that jobs cannot reserve.
const DefaultReserve = 20

// DefaultInhibit is the default policy for keeping a machine awake while tasks run: only when it is not on battery.
const DefaultInhibit = "mains"

// UnstableAfter is how many crashes in a row make a node unstable: it gets no new work.
const UnstableAfter = 3

// CrashRowEndsAfter is how long a node must run before its next crash begins a new row.
const CrashRowEndsAfter = 10 * Minute

// Load is the part of a heartbeat that says how busy a machine is.
type Load struct {
	CPU        float64 `json:"cpu"` // the number of busy CPUs
	MemFreeMB  int     `json:"mem_free_mb"`
	DiskFreeMB int     `json:"disk_free_mb"`
	// Battery means that the machine is running on its battery. The value is not replicated through Raft.
	Battery bool `json:"battery,omitempty"`
	// Awake describes whether tasks are keeping the machine awake. It is empty while no task runs, and is not replicated through
	// Raft. ParseAwake reads it.
	Awake string `json:"awake,omitempty"`
	// Disk says what is wrong with the machine's disk, if anything. The value is not replicated through Raft.
	Disk DiskTrouble `json:"disk,omitempty"`
	// Containers tells people which of docker and podman the machine has, and whether they work. The value is not replicated through Raft.
	Containers string `json:"containers,omitempty" codec:",omitempty"`
	// GPUSum is NodeInfo.GPUSum of the node's current description. The value is not replicated through Raft.
	GPUSum uint32 `json:"-" codec:",omitempty"`
	// Probe is the speed of the machine's CPU. The leader stores it when it changes.
	Probe Probe `json:"-" codec:",omitempty"`
}

// Label returns a label's value: automatic ones first (node, os, arch), then the machine's own.
func (n *NodeInfo) Label(name string) (string, bool) {
	switch name {
	case "node":
		return n.Name, true
	case "os":
		return n.OS, true
	case "arch":
		return n.Arch, true
	case "laptop":
		if n.Laptop {
			return "true", true
		}
	}
	i, ok := slices.BinarySearchFunc(n.Labels, name, func(kv KV, s string) int { return strings.Compare(kv.Name, s) })
	if ok {
		return n.Labels[i].Value, true
	}
	if slices.Contains(n.Shells, name) {
		return "true", true
	}
	return "", false
}

// AutomaticLabel reports whether lanjobs sets a machine label itself, so that users cannot set it.
func AutomaticLabel(name string) bool { return name == "node" || name == "os" || name == "arch" }

// Op is a comparison of a Requirement.
type Op string

// The values of Op.
const (
	OpEqual    Op = "="
	OpNotEqual Op = "!="
	OpIn       Op = "in"
	OpExists   Op = "exists"
)

// Requirement is one line of placement.require: gpu=true, os in (linux,darwin), arch!=arm, ssd.
type Requirement struct {
	Label  string   `json:"label"`
	Op     Op       `json:"op"`
	Values []string `json:"values,omitempty"`
}

// Match reports whether a node meets the requirement.
func (r Requirement) Match(n *NodeInfo) bool { return r.Accepts(n.Label(r.Label)) }

// Accepts reports whether a label with the value v meets the requirement. ok is false if the label is absent.
func (r Requirement) Accepts(v string, ok bool) bool {
	switch r.Op {
	case OpEqual, OpIn:
		return ok && slices.Contains(r.Values, v)
	case OpNotEqual:
		return !ok || !slices.Contains(r.Values, v)
	}
	return ok
}

func (r Requirement) String() string {
	switch r.Op {
	case OpExists:
		return r.Label
	case OpIn:
		return r.Label + " in (" + strings.Join(r.Values, ",") + ")"
	}
	return r.Label + string(r.Op) + strings.Join(r.Values, ",")
}

// Unmatched returns the requirements that a node does not meet.
func Unmatched(rs []Requirement, n *NodeInfo) []Requirement {
	var out []Requirement
	for _, r := range rs {
		if !r.Match(n) {
			out = append(out, r)
		}
	}
	return out
}

// DiskTrouble is a disk problem that keeps a machine from storing data and starting tasks. It is empty if the disk works.
type DiskTrouble string

// The values of DiskTrouble.
const (
	DiskHangs    DiskTrouble = "hangs"     // a small write does not complete
	DiskFailed   DiskTrouble = "failed"    // writes fail, or the data folder is gone
	DiskReadOnly DiskTrouble = "read_only" // the disk is mounted read-only, perhaps after errors
	DiskFull     DiskTrouble = "full"
)

// FullDisk is the number of free bytes below which a disk counts as full.
const FullDisk = 1 << 20

// EndsLeases reports whether the machine's tasks must move to other machines. A full disk does not require that, since tasks may write
// nothing.
func (d DiskTrouble) EndsLeases() bool { return d != "" && d != DiskFull }

// String describes the problem as the end of a sentence, as in: its disk "is full".
func (d DiskTrouble) String() string {
	switch d {
	case "":
		return "works"
	case DiskHangs:
		return "does not answer"
	case DiskReadOnly:
		return "is read-only"
	case DiskFull:
		return "is full"
	}
	return "has failed"
}

// Fix returns advice for fixing the disk problem.
func (d DiskTrouble) Fix() string {
	switch d {
	case "":
		return ""
	case DiskFull:
		return "free some disk space; the node then resumes automatically"
	case DiskHangs:
		return "look at its disk, cable and system log; the node resumes automatically when the disk responds"
	}
	return "look at its system log, repair or replace the disk, then restart the machine"
}

// NodeReason says why a node went offline or came back. The ledger stores it as a fixed text, in fsm.Node.Reason.
type NodeReason uint8

// The values of NodeReason.
const (
	NodeOtherReason NodeReason = iota
	NodeFellAsleep             // the node went offline after announcing a sleep
	NodeWokeUp                 // the node is back online after a sleep
)

// ReasonAsleep is the text of NodeFellAsleep.
const ReasonAsleep = "asleep"

const reasonSlept = "slept "

// ReasonSlept returns the text of NodeWokeUp for a sleep of the given length.
func ReasonSlept(length string) string { return reasonSlept + length }

// ParseNodeReason reads the text of fsm.Node.Reason.
func ParseNodeReason(text string) NodeReason {
	switch {
	case text == ReasonAsleep:
		return NodeFellAsleep
	case strings.HasPrefix(text, reasonSlept):
		return NodeWokeUp
	}
	return NodeOtherReason
}

// Limits says whether a node enforces the resources of a job file. NodeInfo.Limits carries it as a fixed text.
type Limits struct {
	Kind   LimitsKind
	Detail string // how the limits are enforced, or why they are not
}

// LimitsKind says whether resource limits are enforced, or why they are not.
type LimitsKind uint8

// The values of LimitsKind.
const (
	LimitsUnknown     LimitsKind = iota // the node has not checked yet
	LimitsEnforced                      // the node enforces some or all limits
	LimitsUnsupported                   // the system lacks control groups or their controllers
	LimitsUnavailable                   // the system has control groups, but the node cannot use them
)

// The details of LimitsUnsupported.
const (
	NoCgroupV2    = "this system has no control groups of version 2"
	NoControllers = "cgroup v2 has no controllers here (memory, cpu, pids)"
	HasNoCgroups  = " has no control groups" // follows the name of the operating system
)

const limitsNotEnforced = "not enforced: "

// NotEnforced returns the Limits of a node that enforces none, for the given reason.
func NotEnforced(why string) Limits {
	if why == NoCgroupV2 || why == NoControllers || strings.HasSuffix(why, HasNoCgroups) {
		return Limits{LimitsUnsupported, why}
	}
	return Limits{LimitsUnavailable, why}
}

// String returns the text for NodeInfo.Limits.
func (l Limits) String() string {
	if l.Kind == LimitsUnsupported || l.Kind == LimitsUnavailable {
		return limitsNotEnforced + l.Detail
	}
	return l.Detail
}

// LacksMemory reports whether a node enforces other limits, but not that of memory. Its text then reads like "cgroup: cpu, pids only".
func (l Limits) LacksMemory() bool {
	return l.Kind == LimitsEnforced && strings.HasSuffix(l.Detail, " only") && !strings.Contains(l.Detail, "memory")
}

// ParseLimits decodes NodeInfo.Limits. The ledger has only that text.
func ParseLimits(text string) Limits {
	if text == "" {
		return Limits{}
	}
	if why, ok := strings.CutPrefix(text, limitsNotEnforced); ok {
		return NotEnforced(why)
	}
	return Limits{LimitsEnforced, text}
}
