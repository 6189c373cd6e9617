package transport

import (
	"time"

	"lanjobs/task"
)

// MethodPath asks a member whether it has a file or folder.
const MethodPath Method = "path"

// PathRequest names a file or folder by its absolute path.
type PathRequest struct{ Path string }

// PathReply describes what a member has at a path.
type PathReply struct {
	Exists   bool
	Modified int64 // Unix time in seconds
}

// PathBody asks some machines what they have at a path.
type PathBody struct {
	Path  string        `json:"path"`
	Nodes []task.NodeID `json:"nodes"`
	// WaitSeconds limits the wait for a machine.
	WaitSeconds float64 `json:"wait_seconds"`
}

// PathView says what one machine has at a path.
type PathView struct {
	Node     task.NodeID `json:"node"`
	Exists   bool        `json:"exists"`
	Modified time.Time   `json:"modified,omitzero"`
	Problem  string      `json:"problem,omitempty"` // set if the machine has not answered
}
