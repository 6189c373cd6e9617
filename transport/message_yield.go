package transport

import "lanjobs/task"

// YieldNews tells a machine the rules by which it gives way to its owner.
type YieldNews struct {
	Order task.YieldOrder
	Left  task.Millis // what remains of --for
}

// YieldBody changes the rules by which a machine gives way to its owner. A rule that is left out stays as it is.
type YieldBody struct {
	Clear      bool     `json:"clear,omitempty"`       // first remove all rules, and end for_seconds
	Hours      []string `json:"hours,omitempty"`       // such as "mon-fri 08:00-18:00"
	Programs   []string `json:"programs,omitempty"`    // names of programs
	Load       *int     `json:"load,omitempty"`        // a percentage of all processors
	ForSeconds *float64 `json:"for_seconds,omitempty"` // yield from now on for this time
}
