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
	Level    int      `json:"level"`            // highest cluster level this binary can apply
	Slots    int      `json:"slots"`            // attempts at once; the number of processors by default
	Voter    bool     `json:"voter"`            // may become a Raft voter (not joined with --worker)
	Labels   []KV     `json:"labels,omitempty"` // sorted; set on the machine
	Shells   []string `json:"shells,omitempty"`
	// Limits says whether the node enforces the resources of a job file: "cgroup", or "not enforced: " with the reason.
	Limits string `json:"limits,omitempty"`
	// Laptop: the machine has a battery. Host identifies the hardware, so that two nodes on one machine are noticed. MACs are for waking it
	// by the network. Refuses are queues of which the node takes nothing.
	Laptop  bool     `json:"laptop,omitempty"`
	Host    string   `json:"host,omitempty"`
	MACs    []string `json:"macs,omitempty"`
	Refuses []string `json:"refuses,omitempty"` // sorted
	// Reserve is the percentage of the machine that jobs with stated resources leave free; 0 = DefaultReserve, -1 = none.
	Reserve int `json:"reserve,omitempty"`
	// RunAs is the user of tasks that name none; "" = that of the node. Inhibit is when the machine may be kept awake for its tasks; "" =
	// DefaultInhibit. Both are only shown to people: the node obeys them itself.
	RunAs   string `json:"run_as,omitempty"`
	Inhibit string `json:"inhibit,omitempty"`
}

// UserLabel is the prefix of the labels for users that a node may run tasks as, such as user.anna=true. A stage with "user: anna" requires
// that label.
const UserLabel = "user."

// VarLabel begins the labels that are machine variables: env.MEDIA=/mnt/media sets MEDIA for every task on that machine.
const VarLabel = "env."

// SplitLabels separates machine variables from other labels. The variables lose their prefix.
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

// PassedOn returns the names of the variables that tasks get from the environment of a node on that system.
func PassedOn(goos string) []string {
	names := []string{"PATH", "HOME", "USER", "LOGNAME", "SHELL", "TMPDIR", "TZ"}
	if goos == "windows" {
		names = append(names, "SystemRoot", "SystemDrive", "windir", "ComSpec", "PATHEXT", "TEMP", "TMP", "USERNAME", "USERPROFILE",
			"HOMEDRIVE", "HOMEPATH", "APPDATA", "LOCALAPPDATA", "ProgramData", "ProgramFiles", "ProgramFiles(x86)",
			"CommonProgramFiles", "PSModulePath", "NUMBER_OF_PROCESSORS", "PROCESSOR_ARCHITECTURE", "OS")
	}
	return names
}

// DefaultReserve is the percentage of a machine that jobs with stated resources leave free.
const DefaultReserve = 20

// DefaultInhibit is when a machine is kept awake for its tasks unless its owner says otherwise: while it is on mains power.
const DefaultInhibit = "mains"

// UnstableAfter is how many crashes in a row make a node unstable: it gets no new work.
const UnstableAfter = 3

// ReasonAsleep is the reason of an offline node that has said that it goes to sleep.
const ReasonAsleep = "asleep"

// Load is the part of a heartbeat that says how busy a machine is.
type Load struct {
	CPU        float64 `json:"cpu"` // processors busy, 0 … CPUs
	MemFreeMB  int     `json:"mem_free_mb"`
	DiskFreeMB int     `json:"disk_free_mb"`
	// Battery: the machine runs on its battery now. Heartbeats carry it, and the ledger does not keep it.
	Battery bool `json:"battery,omitempty"`
	// Awake says for a person whether the machine is kept awake: "held: sleep and idle", "cannot be held: …"; "" = nothing runs. The ledger
	// does not keep it.
	Awake string `json:"awake,omitempty"`
	// Disk is the problem of the machine's disk; "" = none. The ledger does not keep it.
	Disk DiskTrouble `json:"disk,omitempty"`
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

// Match reports whether a node fits.
func (r Requirement) Match(n *NodeInfo) bool {
	v, ok := n.Label(r.Label)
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
