package report

import (
	"path/filepath"
	"testing"
)

func TestANewFileThatIsLeftOutIsExplained(t *testing.T) {
	const closing = "done, 3 left out (A.TXT, …).\n"
	for arrived, want := range map[string]string{"B.TXT": "their case differs. New: B.TXT\n" + closing, "x.log": closing} {
		got := remains("terminal", func(r *Reporter) {
			r.LeftOutOfList("in", []string{"A.TXT", "B.TXT"}, "their case differs")
			r.LeftOut([]string{"x.log"}, "git ignores it")
			r.ExplainNew(func(path string) bool { return filepath.Base(path) == arrived })
			r.Outcome(Outcome{Text: "done", End: "."})
		})
		if got != want {
			t.Errorf("%s: got %q, want %q", arrived, got, want)
		}
	}
}
