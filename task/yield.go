package task

import "slices"

// A machine yields when it gives way to its owner: it gets no new work, and each of its tasks is released, frozen or left to finish. The
// ledger holds the rules. The machine checks them itself (package yield), and reports what it has found.

// OnYield says what happens to an attempt when its machine yields. If it is empty, lanjobs chooses what loses the least work.
type OnYield string

// The values of OnYield.
const (
	OnYieldRelease OnYield = "release" // the task is stopped, as by a drain
	OnYieldFreeze  OnYield = "freeze"  // the task's processes stand still until the machine works again
	OnYieldFinish  OnYield = "finish"  // the task runs on
)

// Known reports whether o is empty or one of the values of OnYield.
func (o OnYield) Known() bool {
	return o == "" || o == OnYieldRelease || o == OnYieldFreeze || o == OnYieldFinish
}

// Limits of a machine's rules.
const (
	MaxYieldEntries = 50  // of hours, and of programs
	MaxYieldText    = 100 // bytes of each entry
	MaxYieldFor     = 7 * Day
)

// YieldRules say when a machine yields.
type YieldRules struct {
	Hours    []string `json:"hours,omitempty"`    // such as "mon-fri 08:00-18:00", in the machine's time zone
	Programs []string `json:"programs,omitempty"` // it yields while one of them runs
	Load     int      `json:"load,omitempty"`     // it yields while other programs use this percentage of its CPUs
}

// Empty reports whether there is no rule.
func (r YieldRules) Empty() bool { return len(r.Hours)+len(r.Programs) == 0 && r.Load == 0 }

// YieldOrder is all that people have said about when a machine yields.
type YieldOrder struct {
	Version uint64 // changes with the other fields; 0 if the machine never had a rule
	Rules   YieldRules
	Until   int64        // the end of --for in Unix milliseconds of the cluster's time, or 0
	Resumed []YieldCause // causes that `lanjobs node resume` has set aside for as long as they last
}

// YieldRule names the kind of rule that makes a machine yield.
type YieldRule string

// The values of YieldRule.
const (
	YieldFor     YieldRule = "for"
	YieldHours   YieldRule = "hours"
	YieldProgram YieldRule = "program"
	YieldLoad    YieldRule = "load"
)

// YieldCause is one period in which a rule applies. Its times are in Unix milliseconds.
type YieldCause struct {
	Rule    YieldRule
	Program string
	Began   int64 // tells the periods of a rule apart
	Ends    int64 // 0 while the program runs or the load lasts
	// The machine's time zone at Ends: its name, and its seconds east of UTC.
	Zone   string
	Offset int
}

// SameRule reports whether two causes come from one rule.
func (c YieldCause) SameRule(o YieldCause) bool { return c.Rule == o.Rule && c.Program == o.Program }

// String gives the cause as a reason, such as "blender runs".
func (c YieldCause) String() string {
	switch {
	case c.Rule == YieldFor:
		return "on request"
	case c.Rule == YieldHours:
		return "the owner's hours"
	case c.Rule == YieldProgram && c.Ends == 0:
		return c.Program + " runs"
	case c.Rule == YieldProgram:
		return c.Program + " has just ended"
	case c.Rule == YieldLoad && c.Ends == 0:
		return "other programs use its processors"
	case c.Rule == YieldLoad:
		return "other programs have just used its processors"
	}
	return string(c.Rule)
}

// LastToEnd returns the cause that ends last. ok is false if there is none, or if the end of one is not known.
func LastToEnd(causes []YieldCause) (last YieldCause, ok bool) {
	for _, c := range causes {
		if c.Ends == 0 {
			return c, false
		}
		if c.Ends > last.Ends {
			last = c
		}
	}
	return last, len(causes) > 0
}

// YieldReport is what a machine says about its yielding.
type YieldReport struct {
	Version uint64       // of the YieldOrder that it follows
	Causes  []YieldCause // why it yields; empty if it works
	Frozen  []Fence      // sorted
	Problem string       // why it cannot see its programs or its load
}

// Equal reports whether two reports say the same.
func (r YieldReport) Equal(o YieldReport) bool {
	return r.Version == o.Version && r.Problem == o.Problem && slices.Equal(r.Causes, o.Causes) && slices.Equal(r.Frozen, o.Frozen)
}

// NodeYielding is the value of NodeView.State for a machine that yields.
const NodeYielding = "yielding"
