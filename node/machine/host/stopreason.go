package host

import "errors"

// Sequel says what follows when the node stops.
type Sequel int

// The values of Sequel.
const (
	Unknown  Sequel = iota // a bare signal does not say
	Restarts               // the node is back within seconds
	StaysOff               // the node is stopped permanently, or the machine shuts down
)

// ErrShutdown, as the cause that ends the context of a node, says that the operating system is shutting down.
var ErrShutdown = errors.New("the system is shutting down")
