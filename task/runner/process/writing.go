package process

// Writing says which files of a folder the processes of a task are writing.
type Writing struct {
	Open   []uint64 `json:"open,omitempty"`   // the inodes of the files that are open for writing
	Mapped []uint64 `json:"mapped,omitempty"` // those of shared memory maps, which change without a new date
	// Appended has those of Open that were opened for appending. It is empty on Windows.
	Appended []uint64 `json:"appended,omitempty"`
	// Piped means that a process prints into a pipe whose reader would get SIGTERM too. Its handler may then die at its first message.
	Piped bool `json:"piped,omitempty"`
	// Unknown, if set, says why the lists may be incomplete.
	Unknown string `json:"unknown,omitempty"`
}
