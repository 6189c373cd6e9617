package umask

import "io/fs"

// own is 0, because a new file on Windows gets the rights of its folder.
const own fs.FileMode = 0

// Main is never called on Windows. It returns the exit code of a program that cannot start.
func Main(_, _ string, _ []string) int { return 126 }
