package runner

import (
	"os"
	"path/filepath"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
)

// sharedFolder is where every user of a Mac may write, on the disk of the home folders.
const sharedFolder = "/Users/Shared"

// placeFolders decides where the folders of tasks are, before anything uses them. Tasks that outlive a restart keep their folders, so a move
// waits for a start without tasks.
func (c *Config) placeFolders() error {
	if err := files.DropStaleLinks(c.Dir); err != nil {
		return err
	}
	if c.AvoidSpaces && files.SpacedFolder(c.Dir) != "" && !hasTasks(c.Dir) {
		if err := files.MoveOutside(c.Dir, sharedFolder); err != nil {
			c.Log.Warn("cannot give the folders of tasks a path without a space", "error", err)
		}
	}
	c.holder = files.Holder(c.Dir, files.Attempts)
	return nil
}

// asBeforeMove returns an environment with the PATH that it would have without an outside folder, so that a move changes the key of no setup.
func (c *Config) asBeforeMove(env []string) []string {
	moved, before := filepath.Join(c.holder, "bin"), filepath.Join(c.Dir, "bin")
	return task.Map(env, func(entry string) string { return strings.ReplaceAll(entry, moved, before) })
}

// hasTasks reports whether a runner's folder has attempts that are not forgotten, or processes that are left of one.
func hasTasks(dir string) bool {
	entries, _ := os.ReadDir(files.GuardDir(dir)) // a new folder has none
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".journal" {
			continue
		}
		j, _, _ := guard.ReadJournal(filepath.Join(files.GuardDir(dir), e.Name())) // j is empty if the guard has just exited
		if len(j.Live) > 0 {
			return true
		}
	}
	found := false
	spare := func(task.ExecutionID) bool {
		found = true
		return true
	}
	_, err := killStrays(files.MarkPrefix(dir), spare)
	return found || err != nil
}
