package warning

import (
	"fmt"
	"strings"

	"lanjobs/task"
)

// droppedFile advises no pattern, because the name of one file may not fit other shards or later runs.
func droppedFile(f Facts) string {
	database, isLog := strings.CutSuffix(f.Name, "-wal")
	if isLog && f.Spec.Stages[f.Stage].KeepsFiles() {
		return fmt.Sprintf("%s has left rows in %s, which its result %s may lack. Let the task read and close the database before it ends, or name both files in results",
			f.Who, f.file(), task.ShowFile(database))
	}
	what := fmt.Sprintf("%s wrote %s in its private folder, which is deleted when the task ends. ", f.Who, f.file())
	if f.isTyped() {
		return what + "To keep such files, add --results GLOB or --workdir DIR. If nobody needs them, add --set 'results=[]'"
	}
	return what + "To keep such files, name them in results, or set a workdir. If nobody needs them, set results: []"
}
