//go:build !linux

package workspace

import (
	"io/fs"
	"os"
)

// Here lanjobs cannot tell its own reads from those of a task, so an access time proves nothing.

func (w *Workspace) showsReads() bool { return false }

func hideReads(*os.File) {}

func accessTime(fs.FileInfo) int64 { return 0 }

func hasOtherName(fs.FileInfo, bool) bool { return false }
