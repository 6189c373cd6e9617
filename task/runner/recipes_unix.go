//go:build unix

package runner

import "lanjobs/task/runner/process"

// recipeWords returns the words of the commands that make is running for the attempt with a mark. The node looks by itself, because
// the guard of a task may be that of an earlier release.
func recipeWords(mark string) map[string]bool {
	procs, _ := process.List() // without the list, only a warning may be missed
	return process.RecipeWords(procs, mark)
}
