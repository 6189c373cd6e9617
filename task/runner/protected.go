package runner

import (
	"lanjobs/task"
	"lanjobs/task/system/macos"
)

// explainProtected names the setting of macOS in the outcome of an attempt that may have failed for lack of it. program is this binary.
func explainProtected(goos, program string, o task.Outcome) task.Outcome {
	switch o.End {
	case task.EndExited, task.EndStartFailed, task.EndUnmet, task.EndSetupFailed, task.EndBadResults: // not EndNoFile: another machine reads those files
		o.Message = macos.ExplainProtected(goos, program, o.Message, o.Tail)
	}
	return o
}

// blameStub makes a failure the fault of a Mac if the task has called a stub for Apple's developer tools. Another machine then tries.
func blameStub(goos string, o task.Outcome) task.Outcome {
	isUnexplained := o.End == task.EndExited && o.Lacks == (task.Need{})
	if goos == "darwin" && isUnexplained && macos.StubHasFailed(o.Tail) {
		o.Lacks = task.Need{Kind: task.NeedProgram}
		o.Message = "a program needs Apple's developer tools. " + macos.DeveloperToolsFix
	}
	return o
}
