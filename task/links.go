package task

// Link is a symbolic link among the input files of a stage. Node.js looks for a program's modules beside the target of a link, so a copy
// would not work. Both paths start in the task's directory.
type Link struct {
	Name   string `json:"name"`
	Target string `json:"target"`
}
