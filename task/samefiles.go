package task

// Comparing is the feature of giving a shard only to machines that have the same files as the submitting one.
var Comparing = Feature{Key: "placement.same_files", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return st.SameFiles != nil })}

// SameFiles holds what placement.same_files has found on the submitting machine. Package listed makes and checks the fingerprints.
type SameFiles struct {
	Home    string     `json:"home,omitempty"`    // the name of that machine, which compares nothing
	Sharing []string   `json:"sharing,omitempty"` // the machines that share the very workdir with it
	Paths   []SamePath `json:"paths"`
}

// SamePath is a path of placement.same_files that names something.
type SamePath struct {
	Path string `json:"path"`
	// Prints has one fingerprint if Path uses no variable of the item. Otherwise it has one for each item, or for each of At.
	Prints string `json:"prints"`
	// At is set if only a few items name a file. It has their places in the list, in ascending order.
	At []int `json:"at,omitempty"`
}
