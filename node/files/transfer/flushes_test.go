package transfer

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/fsync/fsynctest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// macs gives each machine the drive of a Mac.
type macs struct {
	*fsynctest.Mac
	*lan
}

// confirmed checks that a power cut would leave files in a machine's store, and that this took one flush.
func (m macs) confirmed(step string, id task.NodeID, files []task.File) {
	m.t.Helper()
	dir := m.machines[id].dir
	isLost := func(f task.File) bool { return !m.Survives(filepath.Join(dir, string(f.Sum))) }
	if count := m.Take(dir); count.Flushes != 1 || len(files) == 0 || slices.ContainsFunc(files, isLost) {
		m.t.Errorf("%s: %d files took %+v on %s; some are unsafe: %v", step, len(files), count, id, slices.ContainsFunc(files, isLost))
	}
}

func TestMacFlushesOnceForFilesThatAreConfirmedTogether(t *testing.T) {
	tier.Slow(t)
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		a := l.machines["a"]
		m := macs{fsynctest.Use(t, a.dir, l.machines["b"].dir), l}
		var entries []entry
		var inputs []task.File
		for i := range 300 {
			e := named(fmt.Sprint("input ", i))
			f := task.File{Name: fmt.Sprint(i), Size: int64(len(e.content)), Sum: task.Sum(e.name)}
			entries, inputs = append(entries, e), append(inputs, f)
			l.inputs.Inputs = append(l.inputs.Inputs, transport.FileInput{File: f})
		}
		check(t, a.Upload(t.Context(), inputs[0], 0, strings.NewReader(entries[0].content)))
		check(t, a.UploadArchive(t.Context(), bytes.NewReader(archiveOf(t, entries...))))
		_, err := a.Missing(t.Context(), inputs)
		check(t, err)
		m.confirmed("upload", "a", inputs)

		_, err = a.Copy(t.Context(), inputs)
		check(t, err)
		m.confirmed("copy of the inputs", "b", inputs)

		w := &workspace.Workspace{Dir: filepath.Join(a.dir, "attempt"), Results: []string{"*.out"}}
		check(t, os.Mkdir(w.Dir, 0o700))
		check(t, a.Attempts.Fetch(t.Context(), w))
		if count := m.Take(a.dir); count != (fsynctest.Count{}) {
			t.Errorf("filling the directory of an attempt took %+v", count)
		}

		for i := range 300 {
			mode := []os.FileMode{0o600, 0o600, 0o600, 0o700}[i%4] // an executable result is copied, and the others are linked
			check(t, os.WriteFile(filepath.Join(w.Dir, fmt.Sprint(i, ".out")), fmt.Append(nil, "result ", i), mode))
		}
		recorded := 0
		l.recorded = func(q *transport.ResultsRequest) {
			recorded += len(q.Files)
			m.confirmed("results", "a", q.Files)
			m.confirmed("copy of the results", "b", q.Files)
		}
		check(t, w.SaveAll(t.Context(), a.Attempts))
		if recorded != 300 {
			t.Errorf("%d results are recorded", recorded)
		}
	})
}
