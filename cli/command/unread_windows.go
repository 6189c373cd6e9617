package command

import "os"

// lookInto knows nothing, because a look into a pipe can block on Windows.
func lookInto(*os.File) pipeState { return pipeState{} }
