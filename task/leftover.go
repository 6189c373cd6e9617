package task

// LeaveRunning is the feature that the programs of a successful task live on.
var LeaveRunning = Feature{Key: "leave_running", Level: 9, Used: inAnyStage(func(st *StageSpec) bool { return st.LeaveRunning })}

// Leftovers is the feature of Report.Killed.
var Leftovers = Feature{Level: 9}
