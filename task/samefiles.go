package task

// Comparing is the feature of giving a shard only to machines that have the same files as the submitting one.
var Comparing = Feature{Key: "placement.same_files", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return st.SameFiles != nil })}

// SameFiles holds what placement.same_files has found on the submitting machine. Package listed makes and checks the fingerprints.
type SameFiles struct {
	Home    string     `json:"home,omitempty"`    // the name of that machine, which compares nothing
	Sharing []string   `json:"sharing,omitempty"` // the machines that share the very workdir with it
	Paths   []SamePath `json:"paths,omitempty"`
	// TooMany means that the files were too many for fingerprints. Only Home and Sharing run the stage.
	TooMany bool `json:"too_many,omitempty"`
}

// SamePath is one path of placement.same_files.
type SamePath struct {
	Path string `json:"path"`
	// Prints has a fingerprint for each item if Path uses a variable of the item, and otherwise one. All have the same length.
	Prints string `json:"prints"`
}
