package files

import "io/fs"

// OwnedByUs returns true: on Windows each user has a temporary folder of their own.
func OwnedByUs(fs.FileInfo) bool { return true }

// MayExecute returns true: on Windows the extension decides whether a file is a program.
func MayExecute(string) bool { return true }

// Owns returns true: on Windows all tasks run as the user of the node.
func (Owner) Owns(fs.FileInfo) bool { return true }
