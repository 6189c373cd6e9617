package guess

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
)

// This file says what a schedule fixes when it is submitted. That is often meant, so it is said once and is no finding.

// StoredFilesNote returns a sentence about the files that a schedule stores, or "" if it has none.
func StoredFilesNote(spec *task.Spec) string {
	files := spec.AllFiles()
	if spec.Schedule == nil || len(files) == 0 {
		return ""
	}
	return fmt.Sprintf("each run gets %s as of now. After a change, submit the job again; for files that change by themselves, use a workdir.", task.ShowFiles(files))
}

// ExpandedPattern returns a pattern such as in/* that the person's shell has probably replaced by some of the words, or "". All that it
// matches in dir stands there in a row.
func ExpandedPattern(dir string, words []string) string {
	var tried []string
	for i, word := range words {
		folder, _ := filepath.Split(word)
		for _, extension := range []string{"", filepath.Ext(word)} {
			pattern := folder + "*" + extension
			if slices.Contains(tried, pattern) || !exists(dir, word) {
				continue
			}
			tried = append(tried, pattern)
			matches := visibleFiles(dir, folder, extension)
			mayBeTyped := len(matches) < 2 || len(matches) == 2 && folder == "" // as in: cp a.txt b.txt
			if mayBeTyped || i+len(matches) > len(words) {
				continue
			}
			if slices.Equal(matches, slices.Sorted(slices.Values(words[i:i+len(matches)]))) {
				return pattern
			}
		}
	}
	return ""
}

func inFolder(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}

func exists(dir, name string) bool {
	_, err := os.Lstat(inFolder(dir, name))
	return err == nil && name != ""
}

// visibleFiles returns the sorted names in a folder that have an extension and are not hidden, each behind the folder as it is written.
func visibleFiles(dir, folder, extension string) (files []string) {
	entries, _ := os.ReadDir(inFolder(dir, folder)) // the shell could not have read it either
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") && strings.HasSuffix(e.Name(), extension) {
			files = append(files, folder+e.Name())
		}
	}
	return files
}
