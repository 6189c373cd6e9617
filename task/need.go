package task

import (
	"slices"
	"strings"
)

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

// needWords are fixed texts.
var needWords = map[NeedKind]string{NeedFolder: "path ", NeedFile: "file ", NeedProgram: "program ", NeedUser: "user ", NeedShell: "shell ",
	NeedRuntime: "neither docker nor podman"}

// String returns the words that the message of an attempt with EndUnmet must contain, because released leaders search it for them.
func (n Need) String() string { return needWords[n.Kind] + n.Name }

// Lacked returns what an attempt of the stage that ended with EndUnmet has lacked. That is typed, unless a node or the cluster is below
// the level of Lacking. Then it is the longest of the stage's needs that the message names, or zero if it names none.
func (s *StageSpec) Lacked(typed Need, message string) (found Need) {
	if typed != (Need{}) {
		return typed
	}
	for _, need := range s.MachineNeeds() {
		if len(need.String()) > len(found.String()) && strings.Contains(message, need.String()) {
			found = need
		}
	}
	return found
}

// HasImage reports whether any stage runs in a container.
func (s *Spec) HasImage() bool {
	return slices.ContainsFunc(s.Stages, func(st StageSpec) bool { return st.Image != "" })
}

// WritableImage is the entry of image_args that lets a container write outside its mounts.
const WritableImage = "--read-only=false"

// ImageFlag returns the value that image_args give a flag of docker or podman, written as "--flag value" or "--flag=value". The last one
// counts, as it does for them.
func ImageFlag(args []string, flag string) (value string, given bool) {
	for i, arg := range args {
		switch name, rest, joined := strings.Cut(arg, "="); {
		case name != flag:
		case joined:
			value, given = rest, true
		case i+1 < len(args) && !strings.HasPrefix(args[i+1], "-"):
			value, given = args[i+1], true
		default:
			value, given = "", true
		}
	}
	return value, given
}

// WithoutImageFlag returns image_args without a flag that takes a value, and without that value.
func WithoutImageFlag(args []string, flag string) (rest []string) {
	for i, arg := range args {
		isValue := i > 0 && args[i-1] == flag
		if !isValue && arg != flag && !strings.HasPrefix(arg, flag+"=") {
			rest = append(rest, arg)
		}
	}
	return rest
}

// RuntimeStatus is what a node knows about an installed docker or podman.
type RuntimeStatus struct {
	Name    string
	Works   string // its name and version, if it has answered
	Failure string // why it does not work. If both are empty, no job has needed it yet.
}

func (s RuntimeStatus) String() string {
	switch {
	case s.Works != "":
		return s.Works
	case s.Failure != "":
		return s.Name + " does not work: " + s.Failure
	}
	return s.Name + " (not tried yet)"
}
