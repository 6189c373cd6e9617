package task

// Linking is the feature of StageSpec.Links. No job is refused for it: below its level, the command leaves them out.
var Linking = Feature{Key: "a link in node_modules", Level: 9, Used: inAnyStage(func(st *StageSpec) bool { return len(st.Links) > 0 })}

// Link is a symbolic link among the input files of a stage. Node.js looks for a program's modules beside the target of a link, so a copy
// would not work. Both paths start in the task's directory.
type Link struct {
	Name   string `json:"name"`
	Target string `json:"target"`
}
