package syncer

import (
	"strings"
	"testing"

	"lanjobs/task"
)

// inRun opens the folder as a run does, and saves what do has noted.
func (w *world) inRun(do func(*Folder)) {
	w.cfg.HasRows = true
	f, err := Open(w.t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	do(f)
	w.must(f.store.save())
}

func TestFileThatAnInvocationBeginsToWriteOutdatesNothing(t *testing.T) {
	type sums = map[string]task.Sum
	w := newWorld(t)
	digest := func(in Inputs) (digest string) {
		in.Command = "fit"
		w.inRun(func(f *Folder) { digest = f.Inputs.DigestOf(in) })
		return digest
	}
	first := digest(Inputs{Sums: sums{"fit.py": "1", "out.csv": "2", "a.out": "3"}})
	for _, in := range []Inputs{
		{Sums: sums{"fit.py": "1", "a.out": "3"}, OutputFiles: []OutputFile{{Name: "out.csv"}}},
		{Sums: sums{"fit.py": "1"}, Own: []string{"a.out", "b.out"}, OutputFiles: []OutputFile{{Name: "new.csv"}}},
		{Sums: sums{"fit.py": "1"}},
	} {
		if digest(in) != first {
			t.Errorf("%+v counts as a change", in)
		}
	}
	if digest(Inputs{Sums: sums{"fit.py": "4"}}) == first || digest(Inputs{}) == first {
		t.Error("an edit or a removal of the script does not count")
	}
}

func TestOnlyTheSameCommandsOwnOutputIsLeftOut(t *testing.T) {
	w := newWorld(t)
	w.inRun(func(f *Folder) {
		f.Inputs.NoteOutput("prep", OutputFile{"new.dat", "1"})
		f.Inputs.NoteOutput("prep", OutputFile{Name: "log"})
		f.Inputs.NoteOutput(anyCommand, OutputFile{"report", "2"})
		f.store.manifest.put(entry{path: "of-0.8.0", state: statePrinted})
		w.must(f.Inputs.NoteTable("prep", "3"))
	})
	for _, c := range []struct {
		command, name string
		sum           task.Sum
		isOutput      bool
	}{
		{"prep", "new.dat", "1", true},
		{"prep", "new.dat", "9", false},
		{"sum", "new.dat", "1", false},
		{"prep", "log", "9", true},
		{"sum", "log", "9", false},
		{"sum", "report", "2", true},
		{"prep", "report", "9", false},
		{"prep", "copy.csv", "3", true},
		{"sum", "copy.csv", "3", false},
		{"prep", "of-0.8.0", "4", true},
		{"prep", "of-0.8.0", "5", false}, // the run before has noted its content
	} {
		w.inRun(func(f *Folder) {
			out, isOutput := f.Inputs.OutputAt(c.command, c.name, c.sum)
			if isOutput != c.isOutput {
				t.Errorf("%+v", c)
			}
			if isOutput {
				f.Inputs.NoteOutput(c.command, out)
			}
		})
	}
}

func TestNamedFileIsWrittenOnlyIfItAppearsInAJob(t *testing.T) {
	w := newWorld(t)
	want := func(name string, written bool) {
		t.Helper()
		w.inRun(func(f *Folder) {
			if f.Written.Has(w.path(name)) != written {
				t.Errorf("%s: want %v", name, written)
			}
		})
	}
	w.write("input", "1")
	w.inRun(func(f *Folder) { f.Written.MayWrite(task.Map([]string{"input", "output", "later"}, w.path)) })
	w.write("input", "2")
	large := strings.Repeat("x", smallFile)
	w.write("output", large+"3")
	want("output", true) // after Ctrl-C
	w.inRun(func(f *Folder) { f.Written.noteAfterJobs(t.Context(), f.hashBudget) })
	w.write("later", "4")
	want("input", false)
	want("output", true)
	want("later", false)
	w.write("output", large+"3") // a copy has another date
	want("output", true)
	w.write("output", large+"5")
	want("output", false)
}
