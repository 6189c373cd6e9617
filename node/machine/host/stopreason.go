package host

import "errors"

// StopReason says why the node stops: to restart, or to stay off. For the stop of a task, see task.StopReason.
type StopReason int

// The values of StopReason.
const (
	Unknown  StopReason = iota // a bare signal does not say
	Restarts                   // the node is back within seconds
	StaysOff                   // the node is stopped permanently, or the machine shuts down
)

// ErrShutdown, as the cause that ends the context of a node, says that the operating system is shutting down.
var ErrShutdown = errors.New("the system is shutting down")
