package task

// Phase says what an attempt is doing on its machine.
type Phase string

// The phases of an attempt.
const (
	PhasePreparing Phase = "preparing" // it fetches its files or its image, or waits for its setup script, a slot or survivors
	PhaseRunning   Phase = "running"
	PhaseFrozen    Phase = "frozen"
	PhaseFinishing Phase = "finishing" // its program has ended; its files may still be on their way
)

// Live is what a machine has just measured of an attempt. It is never stored. A zero value means that it is not known.
type Live struct {
	Fence  Fence
	Phase  Phase
	Folder string // the working directory
	Pid    int    // of the program, as the machine numbers it
	// SinceStart is the time since the program started. A node that has restarted since then does not know it.
	SinceStart Millis

	Memory int64  // the resident bytes of all its processes
	CPU    Millis // of all its processes; valid only if Memory is known

	HasOutput   bool
	SinceOutput Millis
}
