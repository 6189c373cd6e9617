package transport

import "lanjobs/task"

// InstallBody asks a member to serve lanjobs to the machines that have a join token.
type InstallBody struct {
	// Programs are those for other systems than the member's. They must have been uploaded as files.
	Programs []task.Program `json:"programs,omitempty"`
}

// InstallView has the lines that install lanjobs on a new machine and let it join. The join token is the last word of each.
type InstallView struct {
	Sh         string   `json:"sh"`
	PowerShell string   `json:"powershell"`
	Member     string   `json:"member"`  // the name of the machine that serves the programs
	Systems    []string `json:"systems"` // the systems for which it has one, such as linux/arm64
}
