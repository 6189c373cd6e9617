package output

import (
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

// stillClock is a clock whose boot time does not advance.
type stillClock struct{ task.Clock }

func (stillClock) Boot() task.Boot { return 1 }

func TestSilentAttemptsShareAFileThatNobodyOverwrites(t *testing.T) {
	dir, shared := t.TempDir(), &EmptyLogs{}
	write := func(x task.ExecutionID, text string) {
		w := NewWriter(dir, x, stillClock{sysclock.New()}, 0)
		w.Shared = shared
		w.Append(StreamOut, []byte(text))
		w.Close()
	}
	write("x1", "")
	write("x2", "")
	write("x3", "")
	first, _ := os.Stat(filepath.Join(dir, "x1.0"))
	if second, _ := os.Stat(filepath.Join(dir, "x2.0")); !os.SameFile(first, second) {
		t.Error("two silent attempts have two files")
	}
	write("x3", "again\n") // as in a new cluster that uses an old folder
	for x, want := range map[task.ExecutionID]string{"x1": "", "x2": "", "x3": "again\n"} {
		if p, err := Read(dir, Query{Execution: x}); err != nil || string(p.Data) != want {
			t.Errorf("%s: %q, %v", x, p.Data, err)
		}
	}
}
