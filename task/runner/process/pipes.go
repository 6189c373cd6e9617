//go:build unix

package process

// pipeID is the same for both ends of a pipe.
type pipeID uint64

// pipeEnd is a file descriptor of a process.
type pipeEnd struct {
	fd     int
	id     pipeID
	writes bool
}

// maxDescriptors limits the search for pipes. Shells and filters use low numbers, and bash counts down from 63.
const maxDescriptors = 64
