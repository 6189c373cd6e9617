package recovery

import (
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// Random histories of version 0.0.1 have what an ordinary day lacks: leases, split ranges, waiting runs, jobs that are being cancelled.
func TestLegacyStatesAreConsistentAndWorkOn(t *testing.T) {
	for format := 1; format <= 3; format++ {
		data, err := os.ReadFile(fmt.Sprintf("../../../testdata/compat/901d0a1/format%d.snapshot", format))
		if err != nil {
			t.Fatal(err)
		}
		s, err := decode(&transport.BackupHead{Level: 3}, data)
		if err != nil {
			t.Fatalf("format %d: %v", format, err)
		}
		if err := s.Check(); err != nil || s.Jobs.Live() == 0 || s.Leases.Len() == 0 {
			t.Fatalf("format %d: %d unfinished jobs, %d leases, %v", format, s.Jobs.Live(), s.Leases.Len(), err)
		}
		for range 10_000 { // a day and more, so that every lease runs out
			s.ApplyEntry(s.Index+1, &fsm.Entry{Elapsed: fsm.MaxElapsed, Wall: s.Wall + int64(fsm.MaxElapsed)})
		}
		s.ApplyEntry(s.Index+1, &fsm.Entry{Wall: s.Wall, Commands: []fsm.Command{&fsm.Expire{Fences: s.Leases.Lapsed(s.Clock)}}})
		if err := s.Check(); err != nil || s.Leases.Len() > 0 {
			t.Errorf("format %d: %d leases are left, %v", format, s.Leases.Len(), err)
		}
	}
}

func TestBackupNamesTheFilesThatItLacks(t *testing.T) {
	state := fsm.New()
	large := task.File{Name: "weights.bin", Mode: 0o644, Size: 600_000, Sum: task.Sum(strings.Repeat("a", 64))}
	small := task.File{Name: "score.py", Mode: 0o644, Data: []byte("pass")}
	submit := func(id task.JobID, text string, files ...task.File) {
		mustApply(t, state, submitOf(id, text, files...))
	}
	submit("j1", "name: score\nschedule: {every: 1h}\nrun: date\n", small, large)
	submit("j2", "name: whole\nschedule: {every: 1h}\nrun: date\n", small)
	submit("j3", "name: once\nrun: date\n", large)
	want := []transport.MissingFiles{transport.NewMissingFiles("score", "", []task.File{large}), transport.NewMissingFiles("", "j3", []task.File{large})}
	if got := restoreView(&transport.BackupHead{}, state).MissingFiles; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	v := restoreView(&transport.BackupHead{}, state)
	if !reflect.DeepEqual(v.Schedules, []string{"score", "whole"}) || len(v.NewestJobs) != 1 || v.NewestJobs[0].Name != "once" {
		t.Errorf("it has the schedules %v and the jobs %v", v.Schedules, v.NewestJobs)
	}
}
