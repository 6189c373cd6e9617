package sent

import (
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
)

func TestStoredJobHasWrittenOnlyItsContentInItsTimeAndPlace(t *testing.T) {
	submitted := time.Unix(1e9, 5e8)
	source := submitted.Add(-time.Millisecond)
	file := task.File{Name: "a", Data: []byte("sent"), Modified: task.DateOf(source)}
	spec := &task.Spec{Files: []task.File{file}, Stages: []task.StageSpec{{Workdir: "/shop"}}}
	jobs := []Jobs{{Spec: spec, From: submitted, Until: submitted.Add(time.Hour)}}
	for name, c := range map[string]struct {
		workdir string
		sum     task.Sum
		date    time.Time
		want    bool
	}{
		"sent":              {"/shop", SumOf(file), submitted.Add(time.Minute), true},
		"with a FAT date":   {"/shop", SumOf(file), time.Unix(1e9, 0), true},
		"edited":            {"/shop", SumOf(task.File{}), submitted.Add(time.Minute), false},
		"in another folder": {"/home", SumOf(file), submitted.Add(time.Minute), false},
		"there before":      {"/shop", SumOf(file), submitted.Add(-time.Second), false},
		"put there later":   {"/shop", SumOf(file), submitted.Add(2 * time.Hour), false},
		"the job's source":  {"/shop", SumOf(file), source, false},
	} {
		h := History{Sends: SendsTo([]string{c.workdir}, spec.Files, jobs)}
		if got := h.HasWritten(replaced.Version{Name: "a", Sum: c.sum, Modified: c.date}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
