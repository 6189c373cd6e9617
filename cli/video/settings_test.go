package video

import (
	"maps"
	"slices"
	"testing"

	"lanjobs/task/spec/recipe"
)

// The dashboard asks recipe.CanSaveAs before an upload.
func TestRecipeKnowsWhichResultsCanBeWritten(t *testing.T) {
	for _, ext := range slices.AppendSeq([]string{"", ".avi", ".webm", ".MP4"}, maps.Keys(containers)) {
		for _, output := range []string{"b" + ext, "a-small" + ext} {
			s := Settings{Input: "in/a.avi", Output: output}
			_, _, err := s.result()
			if got := recipe.CanSaveAs(s.Input, s.Output); got != (err == nil) {
				t.Errorf("CanSaveAs(%q) is %t, but the task says: %v", output, got, err)
			}
		}
	}
}
