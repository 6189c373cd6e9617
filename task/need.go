package task

import "slices"

// Need is something that a shard needs on its machine.
type Need struct {
	Kind NeedKind `json:"kind"`
	// Name is written as in the job file, except that the path of a file has its item filled in. It is empty for the kinds of which a machine has
	// only one, and for a program that only an exit code tells of.
	Name string `json:"name,omitempty"`
}

// NeedKind says what kind of thing a Need is.
type NeedKind string

// The values of NeedKind.
const (
	NeedFolder  NeedKind = "folder" // the workdir, or one of placement.paths
	NeedFile    NeedKind = "file"   // one of placement.same_files, which is absent or differs
	NeedProgram NeedKind = "program"
	NeedUser    NeedKind = "user"
	NeedShell   NeedKind = "shell"
	NeedRuntime NeedKind = "runtime" // docker or podman
	NeedMemory  NeedKind = "memory"  // the machine has run out of it, not the task's own limit
	NeedDisk    NeedKind = "disk"    // room on the data disk
	NeedStart   NeedKind = "start"   // whatever else the command needs to start, such as a right; the message says what
	NeedSystem  NeedKind = "system"  // processes, open files or something else of the operating system
)

// MachineNeeds returns what all shards of a stage need on a machine.
func (s *StageSpec) MachineNeeds() (all []Need) {
	for _, path := range s.Paths {
		all = append(all, Need{NeedFolder, path})
	}
	for _, program := range s.Programs {
		all = append(all, Need{NeedProgram, program})
	}
	if s.MissingWorkdir == WorkdirElsewhere {
		all = append(all, Need{NeedFolder, s.Workdir})
	}
	if s.Image != "" {
		all = append(all, Need{Kind: NeedRuntime})
	}
	if s.User != "" {
		all = append(all, Need{NeedUser, s.User})
	}
	if shell := s.AsksShell(); shell != "" {
		all = append(all, Need{NeedShell, shell})
	}
	return all
}

// SaysMissing reports whether the exit code of an attempt means ExitMissing. A command that could not be started has the code that a shell
// would return.
func (p RetryPolicy) SaysMissing(o Outcome) bool {
	return slices.Contains([]End{EndExited, EndStartFailed}, o.End) && p.ExitCodes.Meaning(o.ExitCode) == ExitMissing
}
