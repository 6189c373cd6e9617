package task

// Warning tells the user of something that an attempt may have lost, although it has not failed for it. The ledger stores it unread,
// so a new kind needs no level. Package format/warning has the kinds and their sentences.
type Warning struct {
	Kind WarningKind
	Name string // of the file or other thing that it is about
}

// WarningKind says what a Warning is about. It is stored, so a released kind keeps its spelling and its meaning.
type WarningKind string

// ReportedWarnings is the feature of Report.Warnings.
var ReportedWarnings = Feature{Level: 13}
