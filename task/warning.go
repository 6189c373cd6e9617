package task

// Warning tells the user of something that an attempt may have lost, although it has not failed for it. The ledger stores it unread,
// so a new kind needs no level. Package format/warning has the kinds and their sentences.
type Warning struct {
	Kind WarningKind
	Name string // of the file or other thing that it is about
}

// WarningKind says what a Warning is about. It is stored, so a released kind keeps its spelling and its meaning.
type WarningKind string

// Survivors is the kind of warning that names the programs of a job's stopped tasks which one machine may not kill. Unlike other kinds, it
// describes the present: the ledger keeps the latest one of each machine, and an empty name takes it back.
const Survivors WarningKind = "survivors"

// WaitingForSurvivors begins the progress text of an attempt that waits for the survivors of an earlier attempt.
const WaitingForSurvivors = "waiting for programs of its stopped attempt on "
