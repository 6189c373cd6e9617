package command

import "os"

// pipeHasEnded is false, because a look into a pipe can block on Windows.
func pipeHasEnded(*os.File) bool { return false }
