package folder

import (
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
	w.must(f.save())
}

func TestFileThatALineBeginsToWriteOutdatesNothing(t *testing.T) {
	type sums = map[string]task.Sum
	w := newWorld(t)
	digest := func(in Inputs) (digest string) {
		w.inRun(func(f *Folder) { digest = f.DigestOf(in) })
		return digest
	}
	first := digest(Inputs{Sums: sums{"fit.py": "1", "out.csv": "2", "a.out": "3"}})
	for _, in := range []Inputs{
		{Sums: sums{"fit.py": "1", "a.out": "3"}, Printed: []string{"out.csv"}},
		{Sums: sums{"fit.py": "1"}, Own: []string{"a.out", "b.out"}, Printed: []string{"new.csv"}},
		{Sums: sums{"fit.py": "1"}},
	} {
		if digest(in) != first {
			t.Errorf("%+v counts as a change", in)
		}
	}
	if digest(Inputs{Sums: sums{"fit.py": "4"}}) == first || digest(Inputs{}) == first {
		t.Error("an edit or a removal of the script does not count")
	}
	w.inRun(func(f *Folder) { w.must(f.NotePrinted("5")) })
	w.inRun(func(f *Folder) {
		if !f.IsPrinted("new.csv", "6") || !f.IsPrinted("copy.csv", "5") || f.IsPrinted("fit.py", "4") {
			t.Error("it does not know its tables")
		}
	})
}

func TestNamedFileIsWrittenOnlyIfItAppearsInAJob(t *testing.T) {
	w := newWorld(t)
	want := func(name string, written bool) {
		t.Helper()
		w.inRun(func(f *Folder) {
			if f.IsWritten(w.path(name)) != written {
				t.Errorf("%s: want %v", name, written)
			}
		})
	}
	w.write("input", "1")
	w.inRun(func(f *Folder) { f.MayWrite(task.Map([]string{"input", "output", "later"}, w.path)) })
	w.write("input", "2")
	w.write("output", "3")
	want("output", true) // after Ctrl-C
	w.inRun((*Folder).noteWritten)
	w.write("later", "4")
	want("input", false)
	want("output", true)
	want("later", false)
	w.write("output", "3") // a copy has another date
	want("output", true)
	w.write("output", "5")
	want("output", false)
}
